#pragma once

#include <map>
#include <optional>
#include <utility>

#include "archive/writer/context.h"
#include "archive/writer/status.h"

namespace metasrv::archive {

// Periodically lists the whole archive on the leader, and reports where it falls short of the cluster's guarantees,
// such as lost restore points or writes that the cluster lacks.
class CatalogWatch {
 public:
  explicit CatalogWatch(ArchiverContext& context) : context_(context) {}

  // `history` is the history that this node writes, or nullopt until that history has a full backup.
  void Poll(const std::optional<HistoryId>& history);

  [[nodiscard]] const Shortfalls& shortfalls() const { return shortfalls_; }
  [[nodiscard]] std::optional<WallMillis> restorable_since() const { return restorable_since_; }

 private:
  struct Span {
    WallMillis from;
    WallMillis to;
  };
  // A history, and the index before which its restore points are lost. An index of 0 means that all its points are
  // lost.
  using Loss = std::pair<HistoryId, LogIndex>;

  void ReadOrigin();
  void Compare(const Catalog& catalog, const HistoryId& history);
  void CompareLineage(const std::optional<LeftBehind>& left);
  void ComparePoints(const Catalog& catalog, ClusterId cluster);

  ArchiverContext& context_;
  std::optional<HistoryId> history_;
  std::optional<bool> is_restored_to_end_;
  Shortfalls shortfalls_;
  std::optional<WallMillis> restorable_since_;
  std::map<HistoryId, Span> restorable_spans_;  // the times that have been restorable, within the retention period
  std::map<Loss, Instant> losses_;              // each loss, with the time of its discovery
  std::optional<Instant> foreign_write_at_;
  Instant due_at_ = Instant::Never();
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
