#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/context.h"
#include "node/driver/raft_driver.h"
#include "node/requests/reads.h"
#include "node/watch.h"
#include "node/watch/range_index.h"
#include "node/watch/watch_feed.h"

namespace metasrv::node {

// The watches of this node (grpc-api.md §7): each gets every change in its range that its filter passes, in log order,
// once, after the change became readable here, from the moment it begins until it ends. None waits for another, and
// nothing waits for any of them: one that cannot keep up is ended.
//
// A watch is as current as a read: it begins with one, and the node repeats a read for as long as it has watches.
class Watchers {
 public:
  Watchers(Context& context, const RaftDriver& driver, Reads& reads);

  // See Node::Watch.
  void Begin(WatchSpec spec, std::shared_ptr<Watcher> watcher, WatchDone done);
  // Forgets the watch without another call of its watcher; unknown ids are ignored.
  void Forget(WatchId id);

  // An entry was applied. Its changes are taken when somebody watches.
  void OnApplied(sm::Applied& applied);
  // Ends every watch. Afterwards new ones begin, unless SetBarred or Stop say otherwise.
  void EndAll(WatchEnd reason);
  // While barred the state is known to be wrong, and nobody watches it.
  void SetBarred(bool barred);
  void Stop();

  [[nodiscard]] bool is_feeding() const { return !feeds_.empty(); }
  [[nodiscard]] WatchFigures figures() const;

 private:
  struct Watch {
    WatchSpec spec;
    std::shared_ptr<Watcher> watcher;
  };
  using Watches = std::map<WatchId, Watch>;

  [[nodiscard]] std::optional<WatchRefusal> Refusal() const;
  [[nodiscard]] WatchStart Open(WatchSpec spec, std::shared_ptr<Watcher> watcher, const ReadResult& view);
  // Returns how many watches got it.
  std::size_t Publish(const sm::Change& change);
  void Publish(WatchFeed::Log log);
  [[nodiscard]] WatchFeed& FeedOf(WatchId id, const Watch& watch);
  void EndTooSlow();
  [[nodiscard]] std::size_t BacklogOf(const Watches::value_type& watch) const;
  void End(Watches::iterator watch, WatchEnd reason);
  void KeepWithinMemory();
  void ProbeLater();
  void OnProbed(ReadStatus status);

  Context& context_;
  const RaftDriver& driver_;
  Reads& reads_;
  RangeIndex index_;
  Watches watches_;
  std::map<WatchId, WatchFeed> feeds_;  // of the watches that are behind a large entry
  std::vector<WatchId> too_slow_;       // of one change; a member to keep its memory
  std::shared_ptr<WatchLedger> ledger_ = std::make_shared<WatchLedger>(0);
  std::uint64_t last_id_ = 0;
  WatchFigures figures_;
  std::optional<Instant> failing_since_;  // of the probes
  Timer probe_timer_{context_.env.loop};
  bool is_probing_ = false;
  bool barred_ = false;
  bool stopped_ = false;
};

}  // namespace metasrv::node
