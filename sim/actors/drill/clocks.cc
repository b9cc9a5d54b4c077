// Procedures in which a minority of the wall clocks is wrong. Records must still live for their full time to live
// (decision 0006).
#include <algorithm>
#include <memory>

#include "sim/actors/drill/drill.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kClocks("drill.clocks");
constexpr std::int64_t kLeapMillis = std::int64_t{8} * 3600 * 1000;
constexpr Duration kOutage = Duration::Seconds(40);
constexpr Duration kLockTtl = Duration::Seconds(10);

}  // namespace

pb::Command PutWithTtl(const std::string& key, Duration ttl, pb::Command command) {
  meta::TxnPutRequest& put = *command.mutable_transaction()->add_if_then()->mutable_put();
  put.set_key(key);
  put.set_ttl_ms(static_cast<std::uint64_t>(ttl.millis()));
  return command;
}

bool Drill::ExpectRecord(NodeId machine, const std::string& key, const std::string& when) {
  const auto is_gone = std::make_shared<std::optional<bool>>();
  client_.Get(machine, key, [is_gone](std::optional<bool> exists) { *is_gone = exists == false; });
  return await_([&] { return *is_gone == false; }, kStepTimeout, "the record `" + key + "` is gone " + when);
}

// Sets the clocks of the leader and of other voters ahead, as many as possible without forming a majority.
void Drill::SetClockAhead() {
  NodeSet ahead = Followers();
  const std::size_t voters = ahead.size() + 1;
  ahead.resize(voters / 2 - 1);
  ahead = With(ahead, leader_);
  world_.Note("the clocks of " + std::to_string(ahead.size()) + " voters are eight hours ahead, also the leader's");
  const auto log_time = [&] { return cluster_.Find(leader_)->status().log_time.value(); };
  const std::uint64_t before = log_time();
  for (const NodeId id : ahead) cluster_.machine(id).clock().JumpWall(kLeapMillis);
  if (ahead.size() > 1) Pause(kPollRound);
  Write(leader_);
  const auto has_stayed = [&] { return cluster_.Running(leader_) && log_time() < before + kLeapMillis / 100; };
  if (await_(has_stayed, Duration(), "log time has leapt without a majority") && 2 * ahead.size() < survivors_.size())
    AwaitFinding(leader_, "clocks_differ", leader_);
  if (options_.archive != 0) TakeBackup();
  for (const NodeId id : ahead) cluster_.machine(id).clock().JumpWall(-kLeapMillis);
}

// Moves the leader's clock ahead in steps, each of which is within the tolerance for a single clock reading.
void Drill::LetClockCreep() {
  constexpr std::int64_t kStepMillis = 500;
  constexpr std::int64_t kSteps = 40;
  world_.Note("the clock of " + Name(leader_) + " creeps ahead");
  if (!Pause(kPollRound) || !Write(leader_, PutWithTtl("lock", kLockTtl))) return;
  const Instant halfway = world_.now() + kLockTtl / 2;
  for (std::int64_t step = 0; step < kSteps && world_.now() < halfway; ++step) {
    cluster_.machine(leader_).clock().JumpWall(kStepMillis);
    if (!Write(leader_)) break;
  }
  if (world_.now() < halfway) ExpectRecord(leader_, "lock", "after one clock has crept ahead");
  cluster_.machine(leader_).clock().SetWallSkew(0);
}

// All nodes are down for a while. A bare majority returns first, with one slow clock, and grants a lock.
void Drill::RestartWithSlowClock() {
  const NodeSet voters = Voters();
  const NodeSet first(voters.begin(), voters.begin() + static_cast<std::ptrdiff_t>(voters.size() / 2 + 1));
  world_.Note("all nodes restart, " + Name(first.back()) + " with a slow clock");
  for (const NodeId id : survivors_) cluster_.Kill(id);
  if (!Pause(kOutage)) return;
  const bool is_behind_log = world_.draws().Chance(kClocks, 0, 500'000);
  cluster_.machine(first.back()).clock().SetWallSkew(is_behind_log ? -kLeapMillis : -kOutage.millis() / 2);
  for (const NodeId id : first) cluster_.Start(id);
  if (!AwaitReady(first, "a majority does not start")) return;
  const Instant asked = world_.now();
  const bool is_locked = Write(first.front(), PutWithTtl("lock", kLockTtl));
  for (const NodeId id : survivors_) cluster_.Start(id);
  if (!AwaitReady(survivors_, "the late nodes do not start")) return;
  if (const Duration left = asked + kLockTtl * 8 / 10 - world_.now(); is_locked && left > Duration() && Pause(left)) {
    ExpectRecord(first.front(), "lock", "before its time to live has passed");
  }
  cluster_.machine(first.back()).clock().SetWallSkew(0);
}

}  // namespace metasrv::sim
