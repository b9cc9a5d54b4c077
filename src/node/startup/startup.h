#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>

#include "node/addresses.h"
#include "node/exit.h"
#include "node/forward.h"
#include "node/identity_guard.h"
#include "node/lifecycle/lifecycle.h"
#include "node/members.h"
#include "node/pump.h"
#include "node/reads.h"
#include "node/snapshot_receiver.h"
#include "node/startup/messages.h"
#include "sm/machine.h"

namespace metasrv::node {

// Drives the Lifecycle: feeds it timers, replies and the node's view, and carries out its Output. It decides nothing.
// No step runs inside a step of Raft, so whatever an output feeds to Raft has happened before the next step.
class Startup {
 public:
  using Progress = std::function<void(const std::string& line)>;
  using Done = std::function<void(std::expected<void, Exit>)>;

  // The other parts of the node. All outlive this one.
  struct Parts {
    Context& context;
    RaftDriver& driver;
    const sm::Machine& machine;
    Addresses& addresses;
    Forwarder& forwarder;
    Reads& reads;
    Members& members;
    const IdentityGuard& guard;
    const std::map<NodeId, Instant>& last_heard;
    const SnapshotReceiver& receiver;
    MessageEncoder& encoder;
  };
  Startup(const Parts& parts, lifecycle::Directory directory);

  // What the start had to write is durable.
  void Start();
  // Joins and registers. `done` is called once.
  void Run(Progress progress, Done done);
  void Stop(const Exit& exit);
  // As Node::AfterBootstrap.
  void AfterBootstrap(std::function<void()> done) { after_bootstrap_ = std::move(done); }

  // Steps with `event` once the present callback has returned.
  void Post(lifecycle::Event event);
  // Raft may have learned its cluster.
  void OnQuiet();
  [[nodiscard]] pb::ForwardReply Answer(const pb::IdentifyRequest& request);
  // Errors: why there is nothing to confirm.
  [[nodiscard]] std::expected<void, std::string> ConfirmMove();

  [[nodiscard]] const lifecycle::Lifecycle& lifecycle() const { return lifecycle_; }

 private:
  void Tick();
  void Step(lifecycle::Event event);
  [[nodiscard]] lifecycle::View Look() const;
  [[nodiscard]] NodeSet HeardWithin(Duration span) const;
  [[nodiscard]] Situation SituationOf(const lifecycle::View& view) const;
  void CarryOut(lifecycle::Output out);
  void Store(const lifecycle::Directory& directory);
  void Bootstrap(const metasrv::Bootstrap& bootstrap);
  void Fork(lifecycle::ForkPlan plan);
  void Survey(const Endpoint& address, const lifecycle::Question& question);
  void Join(const Endpoint& address, const lifecycle::JoinRequest& request);
  void Register(lifecycle::Registration registration);
  void Print(const Lines& lines) const;
  void ReportWait();
  void End(const Exit& exit);
  [[nodiscard]] pb::Command AddSelf(bool overriding) const;

  const Parts parts_;
  Context& context_;
  lifecycle::Lifecycle lifecycle_;
  Timer tick_;
  Progress progress_;
  Done done_;
  std::function<void()> after_bootstrap_;
  bool is_bootstrapping_ = false;  // from its first entry until the node has registered
  std::string reported_wait_;
};

}  // namespace metasrv::node
