// Disks that are lost, exchanged, copied or taken elsewhere, and what the operator makes of it.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"
#include "node/addresses.h"
#include "sim/cluster/cluster.h"
#include "sm/layout.h"

namespace metasrv::sim {
namespace {

constexpr Duration kOperatorPause = Duration::Seconds(1);

constexpr Property kMemberIsNoCopy = {
    "a member does not end as a copy",
    "A node that knows all that is committed, and whose disk counts there, does not take itself for a copy.",
    "docs/decisions/0035"};

}  // namespace

void Cluster::PlaceWhereKnown(Member& member) {
  const auto leader = Leader();
  if (!leader) return;
  const auto nodes = At(*leader).node->status().nodes;
  const auto known = nodes.find(member.id);
  if (known == nodes.end()) return;
  const Endpoint there = node::EndpointOf(known->second);
  if (there != member.machine->endpoint()) member.machine->MoveTo(there);
}

void Cluster::WipeDisk(NodeId id) {
  Member& member = At(id);
  CHECK(member.node == nullptr);
  member.old_disk = member.machine->disk().Image();
  if (member.machine->disk().is_corrupt()) member.old_disk.reset();
  member.old_place = member.machine->endpoint();
  member.machine->Wipe();
  member.wiped = true;
  member.old_disk_in = member.disk_refused = member.ever_joined = false;
  judges_.OnDiskReplaced(id);
}

void Cluster::ReplaceDamaged(Member& member) {
  probes_.Hit(Probe::k_damaged_log_refused);
  member.machine->Crash();
  member.state_store.reset();
  member.log_store.reset();
  member.disk_refused = true;
  world_.After(kOperatorPause, [this, id = member.id] { Start(id); });
}

void Cluster::PutBack(NodeId id, io::DiskImage image) {
  Member& member = At(id);
  CHECK(member.node == nullptr);
  member.machine->ReplaceDisk(std::move(image));
  judges_.OnDiskWentBack(id);
}

void Cluster::ReturnOldDisk(NodeId id) {
  Member& member = At(id);
  CHECK(member.node == nullptr);
  CHECK(member.old_disk.has_value());
  member.machine->ReplaceDisk(*std::exchange(member.old_disk, std::nullopt));
  if (member.old_place != member.machine->endpoint()) member.machine->MoveTo(member.old_place);
  member.ever_joined = false;
  judges_.OnDiskReplaced(id);
  WatchDisk(id);
}

void Cluster::Move(NodeId id) {
  Member& member = At(id);
  CHECK(member.node == nullptr);
  probes_.Hit(Probe::k_node_moved);
  ++member.moves;
  member.machine->MoveTo({"n" + std::to_string(id.value()) + "-" + std::to_string(member.moves), 28004});
  member.ever_joined = false;
}

void Cluster::KeepCopy(NodeId id, io::DiskImage disk, const Endpoint& place) {
  Crash(id);
  ++At(id).moves;
  At(id).machine->ReplaceDisk(std::move(disk));
  At(id).machine->MoveTo(place);
  At(id).old_disk_in = At(id).disk_refused = At(id).ever_joined = false;
  judges_.OnDiskReplaced(id);
  Start(id);
}

void Cluster::JudgeEndAsCopy(const Member& member, const std::string& reason) {
  if (!member.node || !reason.contains("has a copy of its data directory")) return;
  const RaftCore& core = member.node->raft().core();
  const bool counts = core.membership().current().identity.Recorded(member.id) == core.incarnation();
  if (counts && core.commit_end() == judges_.committed_end()) verdict_.Broken(kMemberIsNoCopy, reason);
}

void Cluster::EndCopy(NodeId id, Term term) {
  SpareDisks(id, false);
  At(id).copied = true;
  At(id).copied_term = std::max(At(id).copied_term, term);
}

// Who was removed meanwhile is told nothing: nobody sends to it. That may also happen after the old disk is back, when
// a removal or a join ends that was asked for by the disk in between. The operator sees that the leader does not list
// the node, and does what the documents say.
void Cluster::WatchDisk(NodeId id) {
  At(id).old_disk_in = true;
  world_.After(kOperatorPause, [this, id] {
    Member& member = At(id);
    if (!member.old_disk_in) return;
    if (!member.node || member.leaving || !LeaderDropped(id)) return WatchDisk(id);
    Crash(id);
    WipeDisk(id);
    Start(id);
  });
}

bool Cluster::Rot(NodeId id, std::uint64_t which) {
  // What is being applied beside the loop would write the record as it was before.
  if (At(id).aside && At(id).aside->is_busy()) return false;
  // A copy may take a vote away at any moment, and two voters can not mend each other.
  const auto is_in_doubt = [](const auto& member) { return member.second.spares_disks || member.second.copied; };
  if (std::ranges::any_of(members_, is_in_doubt)) return false;
  io::SimDisk& disk = At(id).machine->disk();
  std::vector<std::string> rows;
  for (auto row = disk.IssuedState().LowerBound(sm::RecordRow("")); row.Valid(); row.Next()) {
    if (row.row().first[0] != sm::kRecordTable) break;
    rows.push_back(row.row().first);
  }
  if (rows.empty()) return false;
  disk.RotState(rows[which % rows.size()], [id](const std::string& value) {
    meta::SeqV record;
    CHECK(record.ParseFromString(value));
    // Two nodes with the same damage would outvote a healthy one.
    record.set_data(record.data() + static_cast<char>('A' + (id.value() % 26)));
    return record.SerializeAsString();
  });
  judges_.OnRotted(id);
  return true;
}

bool Cluster::AwaitsRefill() const {
  return std::ranges::any_of(members_, [](const auto& member) {
    const Member& m = member.second;
    return m.machine->disk().is_corrupt() || ((m.wiped || m.old_disk_in || m.moves > 0) && !m.ever_joined);
  });
}

bool Cluster::MayLoseDisk(NodeId id) const {
  const bool departs =
      std::ranges::any_of(members_, [](const auto& member) { return member.second.leaving && !member.second.left; });
  const bool all_joined =
      std::ranges::all_of(members_, [](const auto& member) { return member.second.incarnation > 0; });
  // The one-step replacement of a pair must be committed before the next one.
  if (ids_.size() == 2 && AwaitsRefill()) return false;
  if (std::ranges::any_of(members_, [](const auto& member) { return member.second.machine->disk().is_corrupt(); })) {
    return false;
  }
  // Somebody who moved is not known at the new address yet.
  const auto is_moving = [](const auto& member) { return member.second.moves > 0 && !member.second.ever_joined; };
  if (std::ranges::any_of(members_, is_moving)) return false;
  // A copy may take the vote of its original away, and who forgot something is no help to others.
  const auto must_be_spared = [](const auto& member) {
    const auto& state = member.second.machine->disk().IssuedLog().hard_state;
    return member.second.spares_disks || (state ? state->term : Term()) < member.second.copied_term;
  };
  if (std::ranges::any_of(members_, must_be_spared)) return false;
  // A damaged voter is mended by the others; together with an empty one that may be too many.
  if (AnyRotten()) return false;
  return !departs && all_joined && !At(id).leaving && judges_.CanLoseDisk(id);
}

}  // namespace metasrv::sim
