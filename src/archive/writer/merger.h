#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "archive/writer/context.h"

namespace metasrv::archive {

// Runs MergeSome (merge.h) for the history that this node writes: once when the node begins to write it, and then
// whenever enough uploads have accumulated.
class Merger {
 public:
  explicit Merger(ArchiverContext& context);

  void OnUploaded() { ++uploads_; }
  void Poll(const std::optional<HistoryId>& history);

  [[nodiscard]] const std::string& error() const { return retries_.error(); }

 private:
  ArchiverContext& context_;
  Retries retries_;
  std::optional<HistoryId> history_;
  LogIndex hint_;            // where the newest merged object ends, as the last step has reported
  std::size_t uploads_ = 0;  // the number of uploads since the last step began
  bool has_more_ = false;
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
