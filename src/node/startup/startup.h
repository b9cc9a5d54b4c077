#pragma once

#include <expected>
#include <functional>
#include <string>

#include "lifecycle/lifecycle.h"
#include "node/exit.h"
#include "node/integrity/history_check.h"
#include "node/peers/peers.h"
#include "node/requests/requests.h"
#include "node/snapshot/snapshots.h"
#include "node/startup/identity_guard.h"
#include "node/startup/messages.h"

namespace metasrv::node {

// Drives the Lifecycle: it feeds in timers, replies and the node's View, and carries out the Output. It makes no
// decisions itself. No Lifecycle step runs inside a Raft step, so Raft has processed what one output feeds it before
// the next step. Startup also admits the messages of peers, because the Lifecycle knows which cluster this node belongs
// to.
class Startup {
 public:
  using Progress = std::function<void(const std::string& line)>;
  using Done = std::function<void(std::expected<void, Exit>)>;

  Startup(Context& context, RaftDriver& driver, Peers& peers, Requests& requests, const Space& space,
          const Snapshots& snapshots, const HistoryCheck& history, lifecycle::Directory directory, bool is_first_start);

  // Notifies Raft of whether the Lifecycle lets it campaign. Must be called before Raft's first tick.
  void Abstain();
  // Runs the first step. Requires: the writes of the start are durable.
  void Start();
  // Joins the cluster and registers the node. `done` is called once.
  void Run(Progress progress, Done done);
  void Stop(const Exit& exit);
  // Calls `done` when the node has bootstrapped its cluster and registered, or knows that it will not bootstrap one.
  void AfterBootstrap(std::function<void()> done) { after_bootstrap_ = std::move(done); }

  // Returns whether Raft and the other components may receive `message`.
  [[nodiscard]] bool Admit(const Decoded& message);
  void OnDisplaced(const pb::Displaced& displaced);
  void OnTrace(const TraceEvent& event);
  // Called when leadership has changed.
  void OnView() { Post(lifecycle::Tick{}); }
  // Called when the driver has processed all pending inputs, after which the log may name a fork.
  void OnQuiet();
  // Called when the applied membership, node table or leader epochs have changed, which the directory records for a
  // repair.
  void OnOutlineChanged() { has_outline_changed_ = true; }
  // Called when a snapshot has replaced the state.
  void OnInstalled();
  // Responds to a peer's probe.
  [[nodiscard]] pb::ForwardReply Answer(const pb::IdentifyRequest& request);
  // Carries out the operator's `confirm-move`. Errors: the reason why there is nothing to confirm.
  [[nodiscard]] std::expected<void, std::string> ConfirmMove();
  // Makes this node the only voter, for Node::ForceSingleVoter.
  void ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done);
  void FillStatus(NodeStatus& status) const;

  [[nodiscard]] const lifecycle::Lifecycle& lifecycle() const { return lifecycle_; }
  // Returns whether Run has been called and has not completed.
  [[nodiscard]] bool is_running() const { return done_ != nullptr; }
  // Returns whether the directory began empty, and has not caught up with its cluster yet (StateDefect::kNotFilled).
  [[nodiscard]] bool is_filling() const { return is_filling_; }

 private:
  void Tick();
  // Returns this node's cluster, the other voters, and whether its own membership is committed.
  [[nodiscard]] Place CurrentPlace() const;
  // Runs a step with `event` after the current callback has returned.
  void Post(lifecycle::Event event);
  void Step(lifecycle::Event event);
  [[nodiscard]] lifecycle::View BuildView() const;
  [[nodiscard]] Situation SituationOf(const lifecycle::View& view) const;
  void CarryOut(lifecycle::Output out);
  void Store(const lifecycle::Directory& directory);
  void Bootstrap(const metasrv::Bootstrap& bootstrap);
  void Fork(lifecycle::ForkPlan plan);
  void SendProbe(const Endpoint& address, const lifecycle::ProbeRequest& question);
  void NoteWallClock(const lifecycle::ProbeResponse& answer);
  void Join(const Endpoint& address, const lifecycle::JoinRequest& request);
  void Register(lifecycle::Registration registration);
  void AwaitCatchUp(Instant deadline);
  void EndRegistration(bool ok, const std::string& error);
  void Print(const Lines& lines) const;
  // Returns whether the node started with an empty log, and only a short time ago.
  [[nodiscard]] bool IsRecentEmptyStart() const;
  void ReportWait();
  void End(const Exit& exit);
  void FailRun(Exit exit);
  [[nodiscard]] pb::Command AddSelf(bool overriding) const;

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  Requests& requests_;
  const Space& space_;
  const Snapshots& snapshots_;
  const HistoryCheck& history_;
  IdentityGuard guard_{context_, driver_};
  lifecycle::Lifecycle lifecycle_;
  pb::Import import_;  // what the state knew of its import when it was opened or installed
  Timer tick_;
  Progress progress_;
  Done done_;
  std::function<void()> after_bootstrap_;
  bool abstains_ = false;
  bool has_outline_changed_ = false;  // Environment::on_place has not been notified of the change yet
  bool is_bootstrapping_ = false;     // true from the cluster's first entry until the node has registered
  const Instant created_at_ = context_.Now();
  const bool began_empty_ = !driver_.raft().log().last();
  bool is_filling_ =
      began_empty_ || context_.options.repair.rejoins || lifecycle_.ReplacesLostDirectory(driver_.raft());
  std::string reported_wait_;  // the text of the wait that was logged last
  bool has_warned_of_wait_ = false;
  Exit exit_{ExitReason::kStopped, "this node is stopping"};  // what Run reports once the node has stopped
};

}  // namespace metasrv::node
