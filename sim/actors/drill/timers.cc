// Checks what a node must do on a timer: scrub its state, and expire tokens.

#include "sim/actors/drill/drill.h"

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
  const auto is_served = [&] {
    return CallUntilEnd(client, machine, {.method = "MemberList", .messages = {""}}).first.status.ok();
  };
  // Allow for a node's clock that runs 10 % slow.
  const Duration lifetime = Millis(options_.token_ttl_ms) * 9 / 8;
  if (!is_served() || !Pause(lifetime)) return;
  Expect(!is_served() || client.login_count() > 1, Name(machine) + " accepts an expired token");
}

}  // namespace metasrv::sim
