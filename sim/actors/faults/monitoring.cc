#include <array>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr Property kProbesAreTrue = {
    "probes tell the truth",
    "/v1/health passes in every step, and /v1/ready only between the end of a start and the beginning of a stop.",
    "administration.md §3.2"};

constexpr std::array kPages = {"/v1/cluster/status", "/v1/cluster/overview", "/v1/cluster/top", "/v1/metrics",
                               "/v1/features/list"};

class Monitoring final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    tools_.Hit();
    Probe(node);
    // A short timeout makes the client disconnect while the node still works on the request.
    const auto timeout = Duration::Micros(static_cast<std::int64_t>(1) << tools_.Draw("timeout", 4, 22));
    cluster_.admin().Get(
        node, kPages[tools_.Draw("page", 0, kPages.size() - 1)], [](const AdminReply&) {}, timeout);
  }
  void OnServerStep(NodeId node, server::Step /*step*/) override {
    tools_.Later(Duration(), [this, node] { Probe(node); });
  }

 private:
  void Probe(NodeId node) {
    cluster_.admin().Get(node, "/v1/health", [this, node](const AdminReply& reply) {
      if (reply.status != 0 && reply.status != 200) tools_.Broken(kProbesAreTrue, Name(node) + ": " + reply.body);
    });
    const bool was_stopping = cluster_.Stopping(node);
    const std::uint32_t incarnation = cluster_.Incarnation(node);
    cluster_.admin().Get(node, "/v1/ready", [=, this](const AdminReply& reply) {
      if (reply.status != 200 || !cluster_.StepOf(node) || cluster_.Incarnation(node) != incarnation) return;
      if (was_stopping || !cluster_.Ready(node)) tools_.Broken(kProbesAreTrue, Name(node) + " claims to be ready");
    });
  }
};

}  // namespace

extern const FaultKind k_monitoring = {
    .name = "monitoring",
    .group = FaultGroup::kOperators,
    .line = "a supervisor probes the admin port in every step, and monitoring reads its pages or gives up on them",
    .options = {EveryMs("monitoring_every_ms", 200'000, 300, 3000)},
    .make = Make<Monitoring>,
};

}  // namespace metasrv::sim
