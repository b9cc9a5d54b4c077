#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "backup/writer/context.h"

namespace metasrv::archive {

// Runs the steps of merge.h for the history that this node writes: at first, and then as uploads accumulate.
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
  LogIndex hint_;
  std::size_t uploads_ = 0;  // since the last step began
  bool has_more_ = false;
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
