#pragma once

#include <map>
#include <optional>
#include <utility>

#include "backup/writer/context.h"
#include "backup/writer/status.h"

namespace metasrv::archive {

// A writer's regular survey of the whole archive, which compares it with what the cluster promises.
class CatalogWatch {
 public:
  explicit CatalogWatch(ArchiverContext& context) : context_(context) {}

  // `history`: that this node writes, once it has a full backup.
  void Poll(const std::optional<HistoryId>& history);

  [[nodiscard]] const Shortfalls& shortfalls() const { return shortfalls_; }

 private:
  struct Span {
    WallMillis from;
    WallMillis to;
  };
  // The entry before which points of that history are lost; 0: all of them.
  using Loss = std::pair<HistoryId, LogIndex>;

  void ReadOrigin();
  void Compare(const Catalog& catalog, const HistoryId& history);
  void CompareLineage(const std::optional<LeftBehind>& left);
  void ComparePoints(const Catalog& catalog, ClusterId cluster);

  ArchiverContext& context_;
  std::optional<HistoryId> history_;
  std::optional<bool> is_restored_to_end_;
  Shortfalls shortfalls_;
  std::map<HistoryId, Span> promised_;  // what has been restorable, within the retention period
  std::map<Loss, Instant> losses_;      // with the time of their discovery
  std::optional<Instant> foreign_write_at_;
  Instant due_at_ = Instant::Never();
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
