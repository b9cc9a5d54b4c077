// Checks what a node must do on a timer: scrub its state, and expire tokens.
#include <memory>

#include "sim/drill/drill.h"
#include "sim/workload/api_clients.h"

namespace metasrv::sim {

void Drill::AwaitScrubs() {
  const auto count = [this](NodeId id) { return cluster_.CountOf(id, TraceKind::kStateScrubbed); };
  std::map<NodeId, std::uint64_t> before;
  for (const NodeId id : survivors_) before[id] = count(id);
  for (const NodeId id : survivors_) {
    const auto has_scrubbed = [&] { return count(id) != before[id]; };
    if (!await_(has_scrubbed, kRecoveryTimeout, Name(id) + " does not scrub its state any more")) return;
  }
}

// A token must expire even though the node has verified it once and keeps it in a cache.
void Drill::AwaitTokenExpiry(NodeId machine) {
  ApiClients client(world_, cluster_.streams(), options_);
  const auto call = [&] {
    const auto code = std::make_shared<std::optional<net::Code>>();
    client.Ask(
        machine, {.method = "MemberList", .messages = {""}},
        [code](const net::CallEnd& end, const std::vector<std::string>& /*messages*/) { *code = end.status.code; });
    await_([&] { return code->has_value(); }, kStepTimeout, Name(machine) + " does not answer MemberList");
    return *code;
  };
  // Allow for a node's clock that runs 10 % slow.
  const Duration lifetime = Millis(options_.token_ttl_ms) * 9 / 8;
  if (call() != net::Code::kOk || !Pause(lifetime)) return;
  const bool is_admitted = call() == net::Code::kOk;
  Expect(!is_admitted || client.login_count() > 1, Name(machine) + " accepts an expired token");
}

}  // namespace metasrv::sim
