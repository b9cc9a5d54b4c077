#pragma once

#include <expected>
#include <functional>
#include <string>

#include "node/exit.h"
#include "node/integrity/history_check.h"
#include "node/lifecycle/lifecycle.h"
#include "node/peers/peers.h"
#include "node/requests/requests.h"
#include "node/snapshot/receiver.h"
#include "node/startup/identity_guard.h"
#include "node/startup/messages.h"

namespace metasrv::node {

// Drives the Lifecycle: feeds it timers, replies and the node's view, and carries out its Output. It decides nothing.
// No step runs inside a step of Raft, so whatever an output feeds to Raft has happened before the next step.
// It also admits the messages of peers, because the Lifecycle knows which cluster this node belongs to.
class Startup {
 public:
  using Progress = std::function<void(const std::string& line)>;
  using Done = std::function<void(std::expected<void, Exit>)>;

  Startup(Context& context, RaftDriver& driver, Peers& peers, Requests& requests, const Space& space,
          const SnapshotReceiver& receiver, const HistoryCheck& history, lifecycle::Directory directory,
          bool is_first_start);

  // Tells Raft whether the lifecycle lets it campaign. Called before the first tick.
  void Abstain();
  // What the start had to write is durable.
  void Start();
  // Joins and registers. `done` is called once.
  void Run(Progress progress, Done done);
  void Stop(const Exit& exit);
  // As Node::AfterBootstrap.
  void AfterBootstrap(std::function<void()> done) { after_bootstrap_ = std::move(done); }

  // Whether Raft and the other parts may see the message.
  [[nodiscard]] bool Admit(const Decoded& message);
  void OnDisplaced(const pb::Displaced& displaced);
  void OnTrace(const TraceEvent& event);
  // Leadership has changed.
  void OnView() { Post(lifecycle::Tick{}); }
  // Raft may have learned its cluster.
  void OnQuiet();
  // The applied membership or node table has changed.
  void OnMembersChanged() { has_new_place_ = true; }
  // A snapshot has replaced the state.
  void OnInstalled();
  [[nodiscard]] pb::ForwardReply Answer(const pb::IdentifyRequest& request);
  // Errors: why there is nothing to confirm.
  [[nodiscard]] std::expected<void, std::string> ConfirmMove();
  // As Node::ForceSingleVoter.
  void ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done);
  void FillStatus(NodeStatus& status) const;

  [[nodiscard]] const lifecycle::Lifecycle& lifecycle() const { return lifecycle_; }
  // Run has been called, and has not ended.
  [[nodiscard]] bool is_running() const { return done_ != nullptr; }
  // As StateDefect::kNotFilled.
  [[nodiscard]] bool is_filling() const { return is_filling_; }

 private:
  void Tick();
  [[nodiscard]] Place CurrentPlace() const;
  // Steps with `event` once the present callback has returned.
  void Post(lifecycle::Event event);
  void Step(lifecycle::Event event);
  [[nodiscard]] lifecycle::View Look() const;
  [[nodiscard]] Situation SituationOf(const lifecycle::View& view) const;
  void CarryOut(lifecycle::Output out);
  void Store(const lifecycle::Directory& directory);
  void Bootstrap(const metasrv::Bootstrap& bootstrap);
  void Fork(lifecycle::ForkPlan plan);
  void Survey(const Endpoint& address, const lifecycle::Question& question);
  void Join(const Endpoint& address, const lifecycle::JoinRequest& request);
  void Register(lifecycle::Registration registration);
  void AwaitCatchUp(Instant give_up);
  void EndRegistration(bool ok, const std::string& error);
  void Print(const Lines& lines) const;
  // The node has started with an empty log, and only a short time ago.
  [[nodiscard]] bool IsNew() const;
  void ReportWait();
  void End(const Exit& exit);
  void FailRun(Exit exit);
  [[nodiscard]] pb::Command AddSelf(bool overriding) const;

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  Requests& requests_;
  const Space& space_;
  const SnapshotReceiver& receiver_;
  const HistoryCheck& history_;
  IdentityGuard guard_{context_, driver_};
  lifecycle::Lifecycle lifecycle_;
  Timer tick_;
  Progress progress_;
  Done done_;
  std::function<void()> after_bootstrap_;
  bool abstains_ = false;
  bool has_new_place_ = false;     // which the environment has not been told
  bool is_bootstrapping_ = false;  // from its first entry until the node has registered
  const Instant created_at_ = context_.Now();
  const bool began_empty_ = !driver_.raft().log().last();
  bool is_filling_ =
      began_empty_ || context_.options.repair.rejoins || lifecycle_.ReplacesLostDirectory(driver_.raft());
  std::string reported_wait_;
  bool has_warned_of_wait_ = false;
  Exit exit_{ExitReason::kStopped, "this node is stopping"};  // what Run reports once the node has stopped
};

}  // namespace metasrv::node
