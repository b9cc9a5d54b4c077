#pragma once

#include <memory>
#include <optional>

#include "node/context.h"
#include "node/driver/raft_driver.h"
#include "node/requests/reads.h"
#include "node/watch.h"
#include "node/watch/watch_cursors.h"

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
  // While barred the state is known to be wrong, and nobody watches it.
  void SetBarred(bool barred);
  void Stop();

  [[nodiscard]] WatchCursors& cursors() { return cursors_; }

 private:
  [[nodiscard]] std::optional<WatchRefusal> Refusal() const;
  [[nodiscard]] WatchStart Open(WatchSpec spec, std::shared_ptr<Watcher> watcher, const ReadResult& view);
  void ProbeLater();
  void OnProbed(ReadStatus status);

  Context& context_;
  const RaftDriver& driver_;
  Reads& reads_;
  WatchCursors cursors_{context_};
  std::optional<Instant> failing_since_;  // of the probes
  Timer probe_timer_{context_.env.loop};
  bool is_probing_ = false;
  bool barred_ = false;
  bool stopped_ = false;
};

}  // namespace metasrv::node
