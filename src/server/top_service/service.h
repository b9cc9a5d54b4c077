#pragma once

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/transport.h"
#include "net/methods.h"
#include "node/context.h"
#include "node/node.h"
#include "server/top_service/tracker.h"

namespace metasrv::server::top {

// Ticks the Tracker once a second, and exchanges its summaries with the other members. Lives on the node's loop.
class Service {
 public:
  // The arguments must exist for as long as the loop runs.
  Service(Tracker& tracker, const node::Node& node, io::Transport& transport, io::EventLoop& loop,
          const io::Clock& clock)
      : tracker_(tracker), node_(node), transport_(transport), clock_(clock), timer_(loop) {}

  // Wraps PeerService.Call so that it answers other members' summary requests. Requires: `methods` has that call, and
  // Gate::Guard is applied afterwards.
  void AddTo(net::Methods& methods);
  void Start();
  // Calls `done` within a second, with a summary or an error for this node and for every other member.
  void AskMembers(SummariesDone done) const;

 private:
  [[nodiscard]] Summary OwnSummary() const { return tracker_.Summarize(clock_.Now(), clock_.WallNow()); }

  Tracker& tracker_;
  const node::Node& node_;
  io::Transport& transport_;
  const io::Clock& clock_;
  node::Timer timer_;
};

}  // namespace metasrv::server::top
