// Latency checks. A request to a healed cluster may wait for the network and the disks, but never for a timer or for
// unrelated work.
#include <algorithm>
#include <memory>
#include <utility>

#include "node/knobs.h"
#include "sim/actors/drill/drill.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

// A measurement is repeated, because a single try may coincide with a slow job or a flush.
constexpr int kTries = 6;
// Covers two round trips, a turn of the apply thread, and the longest delay of a batch or of a commit notification.
constexpr Duration kMessageLatencyMax = Duration::Millis(16);
constexpr Duration kPollStep = Duration::Millis(1);
constexpr Duration kLongApply = Duration::Seconds(2);
// The record must outlive its own write, for which the simulated apply thread may need two slow jobs of 200 ms.
constexpr Duration kShortTtl = Duration::Millis(600);

// Returns a command that makes a large log entry, but writes no key.
pb::Command LargeCommand() {
  pb::Command command;
  command.mutable_transaction()->add_if_then()->mutable_get()->set_key(std::string(node::knobs.large_entry_bytes, 'r'));
  return command;
}

}  // namespace

void Drill::TimeRequests(NodeId leader) {
  const NodeId machine = DrawFrom(survivors_).value();
  world_.Note("the operator times requests to " + Name(machine));
  probes_.Hit(Probe::k_requests_timed);
  const Duration write_max = kMessageLatencyMax + cluster_.machine(leader).disk().faults().sync_max * 3;
  const auto time_write = [&] { return TimeOf(BeginWrite(machine)); };
  const auto time_read = [&] { return TimeOf(BeginRead(machine)); };
  const auto time_replication = [&] {
    static_cast<void>(TimeOf(BeginWrite(leader)));
    const LogIndex end = cluster_.ReadableEnd(leader);
    return TimeUntil([&] { return cluster_.ReadableEnd(machine) >= end; });
  };
  if (ExpectWithin(write_max, time_write, "a write at " + Name(machine)) &&
      ExpectWithin(
          write_max, [&] { return TimeWriteAfterBursts(leader); }, "a lone write after bursts") &&
      ExpectWithin(kMessageLatencyMax, time_read, "a read at " + Name(machine)) &&
      ExpectWithin(write_max, time_replication, "applying a committed entry at " + Name(machine))) {
    ReadDuringApply(leader, machine);
    ExpireDuringApply(leader);
  }
}

// After large batches the leader expects more writes for its next batch. A single write must not wait long for them.
Duration Drill::TimeWriteAfterBursts(NodeId leader) {
  constexpr int kBursts = 2;
  constexpr int kBurstWrites = 12;
  for (int burst = 1; burst <= kBursts; ++burst) {
    RequestOutcome last;
    for (int write = 0; write < kBurstWrites; ++write) last = BeginWrite(leader);
    static_cast<void>(TimeOf(last));
  }
  return TimeOf(BeginWrite(leader));
}

Drill::RequestOutcome Drill::BeginRead(NodeId machine) {
  const auto is_ok = std::make_shared<std::optional<bool>>();
  client_.Get(machine, "never written", [is_ok](std::optional<bool> exists) { *is_ok = exists.has_value(); });
  return is_ok;
}

Duration Drill::TimeOf(const RequestOutcome& request) {
  return TimeUntil([&request] { return *request == true; });
}

Duration Drill::TimeUntil(const std::function<bool()>& is_done) {
  const Instant began = world_.now();
  bool is_running = true;
  while (is_running && !is_done() && world_.now() < began + kStepTimeout) is_running = Pause(kPollStep);
  return world_.now() - began;
}

bool Drill::ExpectWithin(Duration limit, const std::function<Duration()>& time, const std::string& what) {
  Duration best = time();
  for (int tries = 1; tries < kTries && best > limit; ++tries) best = std::min(best, time());
  return Expect(best <= limit, what + " takes " + std::to_string(best.millis()) + " ms");
}

// A read must not wait for a large entry that writes none of its keys (decision 0049). While the state has an owner, no
// follower knows those keys, so there the read must follow the entry at once.
void Drill::ReadDuringApply(NodeId leader, NodeId machine) {
  const auto& records = truth_.histories().main().replicas.history().model().state().records;
  const auto is_owner = [](const auto& item) { return item.second.meta().has_cascade_id(); };
  const bool must_wait = machine != leader && std::ranges::any_of(records, is_owner);
  const LogIndex index = cluster_.Find(leader)->raft().log().end();
  cluster_.DelayNextApply(machine, kLongApply);
  static_cast<void>(BeginWrite(leader, LargeCommand()));
  static_cast<void>(TimeUntil([&] { return cluster_.Find(machine)->raft().commit_end() > index; }));
  // A follower refuses a read while a slow thread collects the entry's keys, so the client asks again.
  RequestOutcome early = BeginRead(machine);
  const auto is_served = [&] {
    if (*early == false) early = BeginRead(machine);
    return *early == true;
  };
  const auto is_applied = [&] { return cluster_.ReadableEnd(machine) > index; };
  const std::string stuck = Name(machine) + " does not apply a large entry";
  if (must_wait && !await_(is_applied, kLongApply * 2, stuck)) return;
  if (!await_(is_served, kLongApply / 2, "a read at " + Name(machine) + " waits for a large entry")) return;
  // A watch begins with a read of the whole state. On a follower that read waits for the large entry, but for no later
  // one.
  const auto has_begun = std::make_shared<bool>();
  client_.BeginWatch(machine, [has_begun] { *has_begun = true; });
  const auto is_answered = [&] { return *has_begun; };
  if (machine == leader && !await_(is_answered, kMessageLatencyMax * 2, "a read at the leader waits for an entry"))
    return;
  if (!await_(is_applied, kLongApply * 2, stuck)) return;
  await_(is_answered, kMessageLatencyMax * 2, "a read at " + Name(machine) + " waits for no entry");
}

// A record must not disappear if its expiry passes while an entry that renews it is being applied.
void Drill::ExpireDuringApply(NodeId leader) {
  if (!Write(leader, PutWithTtl("renewed", kShortTtl))) return;
  cluster_.DelayNextApply(leader, kShortTtl * 3);
  const RequestOutcome renewal = BeginWrite(leader, PutWithTtl("renewed", kLongApply * 2, LargeCommand()));
  if (!Pause(kShortTtl * 3 / 2)) return;
  const auto is_gone = std::make_shared<std::optional<bool>>();
  client_.Get(leader, "renewed", [is_gone](std::optional<bool> exists) { *is_gone = exists == false; });
  const auto are_answered = [&] { return renewal->has_value() && is_gone->has_value(); };
  if (!await_(are_answered, kLongApply, Name(leader) + " does not apply a large entry") || !**renewal) return;
  Expect(!**is_gone, "a record is gone while its renewal is being applied");
}

}  // namespace metasrv::sim
