#pragma once

#include <string_view>
#include "common/trace.h"
#include "io/log_store.h"
#include "io/sim/sim_network.h"
#include "peer.pb.h"
#include "sim/checkers/truth/replica.h"

namespace metasrv::sim {

// Receives the events of the machines of one history, after Replicas has recorded them.
class ReplicaObserver {
 public:
  virtual ~ReplicaObserver() = default;

  // The machine begins to run with its present log: after a start, or because it comes from another history.
  virtual void OnRecovered(const Replica& /*replica*/) {}
  virtual void OnOpened(const Replica& /*replica*/) {}
  virtual void OnRunning(const Replica& /*replica*/) {}
  virtual void OnDied(const Replica& /*replica*/) {}
  // The disk leaves its machine, or the machine leaves this history.
  virtual void OnDiskRemoved(const Replica& /*replica*/) {}
  virtual void OnRolledBack(const Replica& /*replica*/) {}

  // `before` is the log as it was if `batch` removes entries from its end, and otherwise null.
  virtual void OnLogIssued(const Replica& /*replica*/, const io::LogBatch& /*batch*/, const LogOutline* /*before*/) {}
  virtual void OnLogFailed(const Replica& /*replica*/) {}
  virtual void OnInstalled(const Replica& /*replica*/) {}
  virtual void OnTrace(const Replica& /*replica*/, const TraceEvent& /*event*/) {}

  virtual void OnMessageSent(const Replica& /*sender*/, NodeId /*to*/, const pb::PeerMessage& /*message*/) {}
  virtual void OnReplySent(const Replica& /*sender*/, std::string_view /*bytes*/) {}
  virtual void OnLeaderReached(const Replica& /*leader*/, const Replica& /*sender*/) {}
  virtual void OnDisconnect(const Replica& /*replica*/, NodeId /*peer*/) {}

  // An event of the world has ended. OnStep follows for each running node that it has touched.
  virtual void AfterEvent() {}
  // The history's committed entries do not yet include those that the node has committed in this step.
  virtual void OnStep(const ReplicaStep& /*step*/) {}
  // The node has another commit index. If `extends_history`, it is the first node to commit so far.
  virtual void OnCommitted(const NodeView& /*view*/, bool /*extends_history*/) {}
};

}  // namespace metasrv::sim
