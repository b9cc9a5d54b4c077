#pragma once

#include <optional>

#include "archive/archiver/context.h"
#include "archive/lineage.h"

namespace metasrv::archive {

// Finds the archived writes that a leader's history has left behind. It looks once for each history, and then
// regularly while there are some.
class LineageWatch {
 public:
  explicit LineageWatch(ArchiverContext& context) : context_(context) {}

  // `history`: that this node writes, once it has a full backup.
  void Poll(const std::optional<HistoryId>& history);

  [[nodiscard]] const std::optional<LeftBehind>& left_behind() const { return left_behind_; }

 private:
  void OnSurveyed(const HistoryId& history, const io::Result<Catalog>& catalog);

  ArchiverContext& context_;
  std::optional<HistoryId> history_;
  std::optional<LeftBehind> left_behind_;
  Instant due_at_ = Instant::Never();
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
