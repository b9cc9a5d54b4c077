#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "archive/log_object.h"
#include "archive/writer/context.h"
#include "archive/writer/cursor.h"
#include "archive/writer/head.h"

namespace metasrv::archive {

// Uploads a leader's applied entries to the bucket. It keeps no state, and the Archiver runs one operation at a time.
// It reads only applied entries, which are committed, so even a deposed leader never uploads a wrong entry.
class LogShipper {
 public:
  explicit LogShipper(ArchiverContext& context) : context_(context) {}

  using Attached = std::function<void(io::Result<std::optional<Cursor>>)>;
  // Decides whether this node continues the newest history or begins the next one, and passes the cursor to `done`. A
  // node continues a history only if it has that history's last entry. The result is nullopt if the node cannot decide
  // yet. Errors: those of the store; kIncompatible if the archive is encrypted and this node has no key.
  void Attach(ClusterId cluster, const std::optional<Head>& head, Attached done);

  // Uploads one object with the entries after `from`, if there are any. The object ends with a command if possible,
  // because only a command has a log time that identifies it. Entries up to `needed` are never held back for this
  // reason.
  void Ship(const Cursor& from, LogIndex needed, std::function<void(io::Result<Shipped>)> done);

  struct LastCommand {
    LogIndex index;
    WallMillis time{};
    std::uint64_t seq_floor = 0;  // of the raises of the seq that follow the command; they have no time
  };
  using Found = std::function<void(const LastCommand&)>;
  // Reports this node's last applied command with a time, at or before `index`. If the search stops without one, for
  // example at a purged entry, it reports the index where it stopped and the time 0.
  void FindCommand(LogIndex index, const Found& done);

 private:
  using Compared = std::function<void(std::optional<Reason>)>;

  void AttachConfirmed(ClusterId cluster, const std::optional<Head>& head, const Attached& done);
  // Stores the cluster's origin, and begins its first history.
  void BeginCluster(ClusterId cluster, const Attached& done);
  // Begins a history after that of `head`. The archive has writes up to `lost`, which this cluster lacks.
  void BeginAfterLoss(const Head& head, const Mark& lost, const Attached& done);
  [[nodiscard]] auto RecordReplacement(ClusterId cluster, std::uint32_t ordinal) const;
  // Reports why this node cannot continue the history of `head`, or nullopt if it can. An error of the store goes to
  // `fail` instead. Requires: `head` has a tail.
  void Compare(const Head& head, const Attached& fail, const Compared& done);
  // Compares the last command of the history of `head` with this node's log. Requires: the newest full backup contains
  // that command.
  void CompareNewestFull(const Head& head, const Attached& fail, const Compared& done);
  // Compares `mark` with this node's log. If `is_exact`, the mark's time is that of a command, which the log must still
  // have. Otherwise it is only an upper bound.
  void CompareMark(const Mark& mark, bool is_exact, const Compared& done);
  void FindCommand(LastCommand candidate, int count, const Found& done);
  // Handles a head that this node cannot continue directly, by looking for an older history that reaches further.
  void AttachAfterGap(const Head& head, const Attached& done);
  // Uploads the entries from `from` up to the entry at which `next` begins, and then attaches to `next`.
  void ShipAndAttach(const Cursor& from, const Cursor& next, const Attached& done);
  [[nodiscard]] Cursor NewHistory(ClusterId cluster, const std::optional<Head>& head, Reason reason);
  void Upload(const Cursor& from, std::vector<Entry> entries, const node::NodeStatus& status, bool has_more,
              std::function<void(io::Result<Shipped>)> done);

  ArchiverContext& context_;
};

}  // namespace metasrv::archive
