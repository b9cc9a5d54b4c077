// Procedures in which the voters of a healed cluster fail or stop until no quorum is left.
#include <algorithm>

#include "sim/actors/drill/drill.h"
#include "sim/checkers/reports/findings_check.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kShortStartTimeoutMs = 20'000;

}  // namespace

void Drill::LoseQuorum() {
  const std::vector<NodeId> voters = Voters();
  if (options_.stop_wait_ms != 0 && voters.size() > 2) return StopTogether(voters);
  const NodeId survivor = DrawFrom(voters).value();
  const NodeSet lost = Without(voters, survivor);
  world_.Note("all voters but " + Name(survivor) + " die");
  cluster_.HoldStartsUntil(Instant::Never());
  const auto lose_quorum = [&] {
    for (const NodeId id : lost) cluster_.Kill(id);
    const auto follows = [&] { return cluster_.Running(survivor) && !cluster_.Find(survivor)->raft().leads(); };
    return await_(follows, Millis(2 * options_.election_max_ms), Name(survivor) + " leads without a quorum");
  };
  if (!ExpectEndOfWatch(survivor, lose_quorum)) return;
  const std::string finding = "Only 1 of " + std::to_string(voters.size()) + " voters answer: nothing can be written";
  const auto has_finding = [&](const AdminReply& reply) { return reply.body.contains(finding); };
  const auto is_unready = [](const AdminReply& reply) { return reply.status == 503; };
  if (!Poll(survivor, "/v1/ready", is_unready, kStepTimeout * 2) || !run_until_goal_(OutageIsUrgent(cluster_)) ||
      !Poll(survivor, "/v1/cluster/overview", has_finding, kStepTimeout * 2) || !AwaitRefusedRead(survivor)) {
    return;
  }
  if (options_.start_timeout_ms < kShortStartTimeoutMs && !StartWithoutQuorum(survivor, lost)) return;
  cluster_.HoldStartsUntil(Instant());
  for (const NodeId id : survivors_) cluster_.Start(id);
  if (AwaitReady(survivors_, "the voters do not return")) AwaitHealth(survivor);
}

// grpc-api.md §1.3 specifies the expected status.
bool Drill::AwaitRefusedRead(NodeId machine) {
  ApiClients client(world_, cluster_.streams(), options_);
  const net::CallEnd end = CallUntilEnd(client, machine, {.method = "KvList", .messages = {""}}).first;
  const bool is_refused = end.status.code == net::Code::kUnavailable && end.status.text == "not leader";
  return Expect(is_refused, "a read without a quorum ends with: " + end.status.text);
}

// The start must time out with an error that names the voters that are down.
bool Drill::StartWithoutQuorum(NodeId machine, const NodeSet& down) {
  world_.Note(Name(machine) + " restarts without a quorum");
  probes_.Hit(Probe::k_drill_lonely_start);
  cluster_.Kill(machine);
  cluster_.HoldStartsUntil(Instant());
  cluster_.Start(machine);
  cluster_.HoldStartsUntil(Instant::Never());
  const Duration timeout = Millis(options_.start_timeout_ms);
  const std::vector<std::string>& errors = cluster_.ErrorsOf(machine);
  const auto has_exited = [&errors, before = errors.size()] { return errors.size() > before; };
  const auto has_ended = [&] { return has_exited() || !cluster_.StepOf(machine); };
  // The operator may kill the node before it exits, to put new addresses into `join`.
  if (!await_(has_ended, timeout * 2, Name(machine) + " waits for ever")) return false;
  if (!has_exited()) return true;
  const std::string text = errors.back();
  const auto is_named = [&](NodeId id) { return text.contains(IdOf(id) + " at " + ToString(cluster_.EndpointOf(id))); };
  return Expect(std::ranges::all_of(down, is_named), Name(machine) + " exits with: " + text);
}

// With `stop_wait`, the voters that the quorum needs wait for the others to return (decision 0050).
void Drill::StopTogether(const NodeSet& voters) {
  const NodeSet stopped = Without(voters, DrawFrom(voters).value());
  world_.Note("the operator restarts " + std::to_string(stopped.size()) + " voters at once");
  probes_.Hit(Probe::k_drill_stop_together);
  for (const NodeId id : stopped) cluster_.StopGracefully(id, [&cluster = cluster_, id] { cluster.Start(id); });
  const auto runs = [this](NodeId id) { return cluster_.Running(id) && !IsStopStep(*cluster_.StepOf(id)); };
  const auto has_quorum = [&] { return 2 * std::ranges::count_if(voters, runs) > std::ssize(voters); };
  // Allow for a node's clock that runs 10 % fast.
  const Instant end = world_.now() + Millis(options_.stop_wait_ms) * 8 / 9;
  static_cast<void>(TimeUntil([&] { return !has_quorum() || world_.now() >= end; }));
  if (Expect(world_.now() >= end, "too many voters stop")) AwaitReady(survivors_, "the stopped voters do not return");
}

}  // namespace metasrv::sim
