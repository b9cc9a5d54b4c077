#pragma once

#include "node/context.h"
#include "node/forward.h"
#include "node/pump.h"

namespace metasrv::node {

// Asks the leader for this node's vote whenever the node finds that it is a learner. A start can end without a vote:
// the next leader may replace the entry that promoted the node, no address in `join` may answer, or an old log may
// grant a vote that the cluster has taken away.
class VoteClaim {
 public:
  // Everything borrowed outlives it.
  VoteClaim(Context& context, const Pump& pump, Forwarder& forwarder);

  // Does nothing on a node that has no `join`, or that is to stay a learner.
  void Start();

 private:
  void LookLater();
  void Look();

  Context& context_;
  const Pump& pump_;
  Forwarder& forwarder_;
  Timer timer_;
};

}  // namespace metasrv::node
