// Imports, wipes, replaces, moves, copies and corrupts data directories, and describes them to the fault model.
#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr Property kExchangePrecedesDiscard = {
    "corrupt data outlives its vote",
    "A node removes its corrupt data only when a committed membership has replaced it by the refilled directory.",
    "docs/decisions/0045"};
constexpr std::uint64_t kFirstCopyId = 100;  // the machine id of the first copy, above every node id
constexpr io::DrawKind kCopyIsSynced("copy.is_synced");
constexpr std::uint32_t kCopyIsSyncedPpm = 300'000;
// For this long after a copy is deleted, a leader may still act on the copy's last request.
constexpr Duration kLateRequestDelayMax = Duration::Seconds(5);

// Returns the command that records the address of node `id`, as it appears in a backup.
pb::Command AddNodeCommandOf(NodeId id) {
  pb::Command command;
  auto* add = command.mutable_add_node();
  add->set_node_id(id.value());
  add->mutable_node()->set_name(std::to_string(id.value()));
  add->mutable_node()->set_addr(FirstEndpointOf(id).host);
  add->mutable_node()->set_port(FirstEndpointOf(id).port);
  return command;
}

// If `node` is one of exactly two voters in one of the `memberships`, returns the other voter.
std::optional<NodeId> PartnerOf(NodeId node, const std::vector<Membership>& memberships) {
  for (const Membership& membership : memberships) {
    const NodeSet voters = membership.Voters();
    if (voters.size() == 2 && Contains(voters, node)) return Without(voters, node).front();
  }
  return std::nullopt;
}

}  // namespace

void Cluster::Import(Machine& machine) {
  NodeSet voters;
  NodeSet learners;
  for (const NodeId id : nodes_) (LearnsOnly(id) ? learners : voters).push_back(id);
  DiskImage disk;
  io::LogBatch batch;
  batch.node_id = machine.id;
  batch.append = {Entry::OfMembership({Term(0), NodeId(1), LogIndex(0)}, UniformMembership(voters, learners))};
  for (const NodeId id : nodes_) {
    const LogId entry{Term(0), NodeId(1), LogIndex(batch.append.size())};
    batch.append.push_back(Entry::Normal(entry, AddNodeCommandOf(id).SerializeAsString()));
  }
  histories_.main().checkers.OnImported(machine.id, batch.append);
  disk.log.Apply(batch);
  machine.storage->Import(disk);
}

void Cluster::LeaveTerm(NodeId id, Term term) {
  DiskImage disk;
  disk.log.node_id = id;
  disk.log.hard_state = {.term = term};
  disk.log.incarnation = MakeIncarnation(MixHash(options_.seed, id.value()), true);
  disk.log.record = {.home = EndpointOf(id)};
  At(id).volume.directory.ids.push_back(*disk.log.incarnation);
  storage(id).Import(disk);
}

void Cluster::Freeze(Volume& volume) {
  if (!volume.frozen_end) volume.frozen_end = histories_.main().checkers.committed_end();
}

void Cluster::WipeDisk(NodeId id) {
  CHECK(!StepOf(id));
  world_.Narrate(Name(id) + " gets an empty disk");
  NoteEmptied(At(id));
  storage(id).Wipe();
}

void Cluster::NoteEmptied(Machine& machine) {
  const NodeId id = machine.id;
  Freeze(machine.volume);
  machine.old_disk.reset();
  machine.set_aside.reset();
  if (HealthOf(machine) == DirectoryHealth::kSound && histories_.InMain(id)) {
    auto& partner = machine.volume.directory.partner;
    if (!partner) partner = PartnerOf(NodeOf(id), histories_.main().checkers.Memberships());
    machine.old_disk = {machine.storage->TakeVolume(), machine.volume, EndpointOf(id)};
  }
  machine.volume = {.directory = {.machine = id, .node = NodeOf(id)}};
  ObserverOf(id).OnDiskReplaced(id);
  histories_.Assign(id, histories_.main());
}

void Cluster::OnReplaced(Machine& machine, ExitReason reason) {
  if (reason == ExitReason::kRestore) return OnRestoredItself(machine);
  if (reason == ExitReason::kSetAside) return OnSetAside(machine);
  probes_.Hit(Probe::k_bootstrap_discarded);
  NoteEmptied(machine);
}

void Cluster::OnSetAside(Machine& machine) {
  const Directory corrupt = machine.set_aside ? machine.set_aside->directory : machine.volume.directory;
  const bool was_in_main = histories_.InMain(machine.id);
  const bool is_moved = machine.volume.directory.is_moved;
  NoteEmptied(machine);
  machine.volume.directory.is_moved = is_moved;
  if (was_in_main) machine.set_aside = {corrupt};
}

void Cluster::CheckSetAside(Machine& machine) {
  if (!machine.set_aside || observer_ != nullptr) return;
  const std::vector<Membership> memberships = JudgesOf(machine.id).Memberships();
  const auto counts_refill = [&](const Membership& one) { return HoldsVote(DirectoryOf(machine.id), one); };
  machine.set_aside->is_replaced |= LearnsOnly(machine.id) || std::ranges::any_of(memberships, counts_refill);
  if (machine.storage->directory().record().is_refilling()) return;
  const SetAside corrupt = *std::exchange(machine.set_aside, std::nullopt);
  probes_.Hit(Probe::k_corrupt_data_replaced);
  if (!corrupt.is_replaced || memberships.empty() || HoldsVote(corrupt.directory, memberships.front()))
    verdict_.Broken(kExchangePrecedesDiscard, Name(machine.id));
}

void Cluster::ReturnOldDisk(NodeId id) {
  CHECK(!StepOf(id));
  Machine& machine = At(id);
  world_.Narrate(Name(id) + " gets its old disk back");
  OldDisk old = std::exchange(machine.old_disk, std::nullopt).value();
  machine.storage->Load(old.image, true);
  machine.volume = std::move(old.volume);
  machine.volume.has_served = false;
  machine.volume.was_put_back = true;
  if (old.address != EndpointOf(id)) machine.volume.directory.is_moved = true;
  ObserverOf(id).OnDiskReplaced(id);
  histories_.Assign(id, histories_.main());
}

void Cluster::PutBack(NodeId id, const Storage::Volume& image) {
  CHECK(!StepOf(id));
  Machine& machine = At(id);
  machine.volume.forgotten_end = std::max(machine.volume.forgotten_end, machine.storage->IssuedLog().end());
  machine.storage->Load(image, true);
  ObserverOf(id).OnDiskWentBack(id);
}

void Cluster::Move(NodeId id) {
  Endpoint address = FirstEndpointOf(id);
  address.host += "-" + std::to_string(++move_count_);
  MoveTo(id, address);
}

void Cluster::RotateAddresses(const NodeSet& ids) {
  const Endpoint first = EndpointOf(ids.front());
  for (std::size_t i = 0; i < ids.size(); ++i) MoveTo(ids[i], i + 1 < ids.size() ? EndpointOf(ids[i + 1]) : first);
}

void Cluster::MoveTo(NodeId id, const Endpoint& address) {
  CHECK(!StepOf(id));
  Machine& machine = At(id);
  probes_.Hit(Probe::k_node_moved);
  world_.Note(Name(id) + " moves to " + address.host);
  machine.hardware->MoveTo(address);
  machine.volume.directory.is_moved = true;
  Freeze(machine.volume);
}

NodeId Cluster::Copy(NodeId id) {
  probes_.Hit(Probe::k_copy_made);
  Machine& copy = AddMachine(NodeId(kFirstCopyId + copy_count()), NodeOf(id));
  world_.Note(Name(id) + " is copied to " + EndpointOf(copy.id).host);
  copy.storage->Load(storage(id).TakeVolume(), world_.draws().Chance(kCopyIsSynced, io::ActorOf(id), kCopyIsSyncedPpm));
  copy.volume.directory.is_moved = copy.volume.directory.is_copy = true;
  copy.volume.inherited = copy.storage->IssuedLog().incarnation;
  copy.volume.frozen_end = At(id).volume.frozen_end;
  Freeze(copy.volume);
  Judges& checkers = JudgesOf(copy.id);
  checkers.OnCopied(copy.id, NodeOf(id), copy.volume.inherited.value_or(metasrv::Incarnation()));
  if (JudgesOf(id).Rotten(id)) checkers.OnRotted(copy.id);
  return copy.id;
}

NodeId Cluster::AddNeighbour(NodeId node, std::optional<NodeId> beside) {
  Machine& machine = AddMachine(NodeId(kFirstCopyId + copy_count()), node);
  machine.is_neighbour = true;
  JudgesOf(machine.id).OnCopied(machine.id, node, metasrv::Incarnation());
  if (beside) histories_.Assign(machine.id, histories_.Of(*beside));
  return machine.id;
}

void Cluster::Delete(NodeId id) {
  world_.Note(Name(id) + " is deleted");
  KeepDown(id);
  Crash(id);
  std::erase(ids_, id);
}

bool Cluster::Rot(NodeId id, std::uint64_t which) {
  // Entries that the apply thread is working on could overwrite the corrupt record with its earlier value.
  if (Running(id) && Find(id)->raft().emitted_end() > ReadableEnd(id)) return false;
  std::vector<sm::Row> rows;
  const std::string table = sm::RecordRow("");
  for (auto row = storage(id).IssuedState().Scan(table, sm::PrefixEnd(table)); row->Valid(); row->Next()) {
    rows.emplace_back(row->key(), row->value());
  }
  if (rows.empty()) return false;
  const auto& [key, value] = rows[which % rows.size()];
  meta::SeqV record;
  CHECK(record.ParseFromString(value));
  // The corruption differs by node, because two nodes with the same corruption would outvote a healthy one.
  record.set_data(record.data() + static_cast<char>('A' + (NodeOf(id).value() % 26)));
  if (!storage(id).CorruptRow(key, record.SerializeAsString())) return false;
  world_.Narrate("a record of " + Name(id) + " is corrupt");
  JudgesOf(id).OnRotted(id);
  return true;
}

bool Cluster::IsEmpty(const Machine& machine) const {
  const Storage& disk = *machine.storage;
  return !disk.IssuedLog().last() && !sm::ReadLastApplied(disk.IssuedState());
}

DirectoryHealth Cluster::HealthOf(const Machine& machine) const {
  const Storage& disk = *machine.storage;
  if (histories_.Of(machine.id).checkers.Rotten(machine.id)) return DirectoryHealth::kCorruptState;
  if (disk.is_corrupt()) return DirectoryHealth::kCorruptLog;
  if (disk.lost_state()) return DirectoryHealth::kCorruptState;
  if (!Contains(ids_, machine.id) || disk.DurableLog().end() < machine.volume.forgotten_end)
    return DirectoryHealth::kLost;
  return IsEmpty(machine) ? DirectoryHealth::kEmpty : DirectoryHealth::kSound;
}

Directory Cluster::DirectoryOf(NodeId id) const {
  Directory directory = At(id).volume.directory;
  directory.health = HealthOf(At(id));
  if (At(id).old_disk) directory.old_partner = At(id).old_disk->volume.directory.partner;
  return directory;
}

Situation Cluster::SituationOf(const Branch& branch) const {
  Situation situation{.memberships = branch.checkers.Memberships(), .directories = {}, .candidates = nodes_};
  std::erase_if(situation.candidates, [this](NodeId id) { return LearnsOnly(id); });
  for (const auto& [id, machine] : machines_) {
    if (!Contains(ids_, id) && world_.now() - machine.down_since > kLateRequestDelayMax) continue;
    const Branch& own = histories_.Of(id);
    if (&own == &branch) situation.directories.push_back(DirectoryOf(id));
    if (own.parent == &branch) situation.has_clone = true;
  }
  return situation;
}

bool Cluster::WasCopied(NodeId node) const {
  return std::ranges::any_of(machines_ | std::views::keys, [&](NodeId id) { return id != node && NodeOf(id) == node; });
}

}  // namespace metasrv::sim
