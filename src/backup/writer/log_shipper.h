#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "backup/archive/log_object.h"
#include "backup/writer/context.h"
#include "backup/writer/cursor.h"
#include "backup/writer/head.h"

namespace metasrv::archive {

// Moves a leader's applied entries into the bucket. It keeps no state; the caller runs one operation at a time. Only
// applied entries are read, and those are committed, so even a deposed leader never uploads a wrong one.
class LogShipper {
 public:
  explicit LogShipper(ArchiverContext& context) : context_(context) {}

  using Attached = std::function<void(io::Result<std::optional<Cursor>>)>;
  // Decides whether this node continues the newest history or begins the next one: a history is continued only by a
  // node that has its last entry. None: the node cannot tell now. Errors: also for a node without a key, if the archive
  // is encrypted.
  void Attach(ClusterId cluster, const std::optional<Head>& head, Attached done);

  // Uploads one object with the entries after `from`, if there are any. An object ends with a command where it can,
  // because only a command has a time to identify it; but entries up to `needed` are never left out.
  void Ship(const Cursor& from, LogIndex needed, std::function<void(io::Result<Shipped>)> done);

  using Found = std::function<void(LogIndex, WallMillis)>;
  // Tells the index and the time of this node's last applied command up to `index`. If the search ends without one, as
  // at a purged entry, it tells that index and the time 0.
  void FindCommand(LogIndex index, const Found& done);

 private:
  void AttachConfirmed(ClusterId cluster, const std::optional<Head>& head, const Attached& done);
  [[nodiscard]] bool MayFollowEncrypted() const;
  // Stores the cluster's origin, and begins its first history.
  void BeginCluster(ClusterId cluster, const Attached& done);
  // Tells why this node cannot continue `head`; none: it can. Requires: `head` has a tail.
  void Compare(const Head& head, std::function<void(std::optional<Reason>)> done);
  void FindCommand(LogIndex index, int count, const Found& done);
  // Whether this node's log leads to `mark`, as far as it can tell. `is_exact`: the time is that of a command.
  void Matches(const Mark& mark, bool is_exact, const std::function<void(bool)>& done);
  void AttachBehindGap(const Head& head, const Attached& done);
  // Ships from `from` up to the entry at which `next` begins, and then attaches to `next`.
  void Bridge(const Cursor& from, const Cursor& next, const Attached& done);
  [[nodiscard]] Cursor NewHistory(ClusterId cluster, const std::optional<Head>& head, Reason reason);
  void Upload(const Cursor& from, std::vector<Entry> entries, const node::NodeStatus& status, bool has_more,
              std::function<void(io::Result<Shipped>)> done);

  ArchiverContext& context_;
};

}  // namespace metasrv::archive
