// The procedure in which clients stop reading while the disks are almost full.
#include <algorithm>
#include <memory>

#include "sim/actors/drill/drill.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kVariant("drill.paused_clients.variant");
constexpr std::size_t kRecords = 40;
constexpr std::uint64_t kWindowBytes = 16;
constexpr Duration kForGood = Duration::Seconds(3600);

struct Unread final : net::AnswerHandler {
  void OnHead() override { has_begun = true; }
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const net::CallEnd& /*end*/) override { has_begun = true; }
  bool has_begun = false;
};

// Returns a watch of the prefix `held/` with or without an initial flush, a list of it, or a multi-get.
ApiCall HoldingCall(std::uint64_t variant) {
  if (variant == 0) return {.method = "KvGetMany", .messages = {"", ""}, .pause = kForGood};
  meta::KvListRequest list;
  list.set_prefix("held/");
  if (variant == 1) return {.method = "KvList", .messages = {list.SerializeAsString()}};
  meta::WatchRequest watch;
  watch.set_key("held/");
  watch.set_key_end("held0");
  watch.set_initial_flush(variant == 2);
  return {.method = "Watch", .messages = {watch.SerializeAsString()}};
}

}  // namespace

// A disk gets the space of deleted records back only when no snapshot from before the deletion is left.
void Drill::PauseClientsOnFullDisks() {
  world_.Note("clients stop reading, all disks are almost full, and the operator deletes records");
  for (std::size_t i = 0; i < kRecords; ++i) {
    if (!Write(leader_, PutWithTtl("held/" + std::to_string(i), kForGood))) return;
  }
  bool is_paused = false;
  ApiClients clients(world_, cluster_.streams(), options_);
  clients.Throttle(kWindowBytes, [&is_paused] { return is_paused ? kForGood : Duration::Millis(200); });
  std::vector<std::shared_ptr<Unread>> answers;
  for (const NodeId id : survivors_) {
    const ApiCall call = HoldingCall(world_.draws().Between(kVariant, id.value(), 0, 4));
    clients.Open(id, call, answers.emplace_back(std::make_shared<Unread>()));
    if (call.pause != Duration()) answers.pop_back();
  }
  const auto have_begun = [&answers] { return std::ranges::all_of(answers, &Unread::has_begun); };
  if (!await_(have_begun, kStepTimeout, "a call does not begin")) return;
  is_paused = true;

  for (const NodeId id : survivors_) cluster_.machine(id).disk().SetFreeBytes(node::NodeOptions().disk_free_low - 1);
  const auto all_have = [this](SpaceLevel level) {
    return std::ranges::all_of(survivors_, [&](NodeId id) { return HasSpaceLevel(id, level); });
  };
  if (!await_([&] { return all_have(SpaceLevel::kLow); }, kStepTimeout, "a node misses its low space")) return;
  pb::Command deletion;
  deletion.mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix("held/");
  if (!Pause(kPollRound) || !Write(roster_.Leader().value_or(leader_), deletion) || !Pause(kPollRound)) return;

  for (const NodeId id : survivors_) {
    if (!cluster_.Running(id)) return;
    const auto snapshots = cluster_.storage(id).state().LiveSnapshots();
    const auto are_gone = [&snapshots] { return std::ranges::all_of(snapshots, [](auto& s) { return s.expired(); }); };
    if (!await_(are_gone, kRecoveryTimeout, Name(id) + " keeps deleted records on its full disk")) return;
    cluster_.machine(id).disk().SetFreeBytes(UINT64_MAX);
  }
  if (!await_([&] { return all_have(SpaceLevel::kEnough); }, kStepTimeout, "a node misses its free space")) return;
  if (!AwaitLeader(kStepTimeout, "no node leads")) return;
  Expect(Write(*roster_.Leader(), PutWithTtl("held/0", kForGood)), "the writes do not resume");
}

}  // namespace metasrv::sim
