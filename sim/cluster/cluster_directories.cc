// Imports, wipes, replaces, moves, copies and corrupts data directories.
#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "sim/cluster/cluster.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kFirstCopyId = 100;  // the machine id of the first copy, above every node id
constexpr io::DrawKind kCopyIsSynced("copy.is_synced");
constexpr std::uint32_t kCopyIsSyncedPpm = 300'000;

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

}  // namespace

void Cluster::Import(const Restored& restored) {
  observers_.Notify(&ClusterObserver::OnRestored, restored);
  for (const NodeId id : nodes_) storage(id).Import(restored.disks.at(id));
}

void Cluster::ImportMembers() {
  NodeSet voters;
  NodeSet learners;
  for (const NodeId id : nodes_) (LearnsOnly(id) ? learners : voters).push_back(id);
  io::LogBatch batch;
  batch.append = {Entry::OfMembership({Term(0), NodeId(1), LogIndex(0)}, UniformMembership(voters, learners))};
  for (const NodeId id : nodes_) {
    const LogId entry{Term(0), NodeId(1), LogIndex(batch.append.size())};
    batch.append.push_back(Entry::Normal(entry, AddNodeCommandOf(id).SerializeAsString()));
  }
  for (const NodeId id : nodes_) {
    observers_.Notify(&ClusterObserver::OnMembersImported, id, batch.append);
    batch.node_id = id;
    DiskImage disk;
    disk.log.Apply(batch);
    storage(id).Import(disk);
  }
}

NodeSet Cluster::AddRestoredCluster(const std::vector<std::string>& backup, const NodeSet& nodes) {
  NodeSet machines;
  std::map<NodeId, Endpoint> members;
  for (const NodeId node : nodes) members[node] = EndpointOf(machines.emplace_back(AddNeighbour(node, std::nullopt)));
  const Restored restored = Restore(backup, members);
  observers_.Notify(&ClusterObserver::OnRestoredBeside, machines, restored);
  for (const NodeId id : machines) storage(id).Import(restored.disks.at(NodeOf(id)));
  return machines;
}

void Cluster::ImportOwnExport(NodeId id, const std::vector<std::string>& backup) {
  WipeDisk(id);
  const Restored restored = OldMemberOn(NodeOf(id), ImportLines(backup).value());
  observers_.Notify(&ClusterObserver::OnOwnExportImported, id, restored);
  storage(id).Import(restored.disks.begin()->second);
}

void Cluster::ImportSalvaged(NodeId id, const DiskImage& image, const Storage::Volume& kept) {
  WipeDisk(id);
  storage(id).Load(kept, true);
  observers_.Notify(&ClusterObserver::OnSalvaged, image);
  storage(id).Import(image);
}

void Cluster::LeaveTerm(NodeId id, Term term) {
  DiskImage disk;
  disk.log.node_id = id;
  disk.log.hard_state = {.term = term};
  disk.log.incarnation = MakeIncarnation(MixHash(options_.seed, id.value()), true);
  disk.log.record = {.home = EndpointOf(id)};
  observers_.Notify(&ClusterObserver::OnTermLeft, id, *disk.log.incarnation);
  storage(id).Import(disk);
}

void Cluster::WipeDisk(NodeId id) {
  CHECK(!StepOf(id));
  world_.Narrate(Name(id) + " gets an empty disk");
  OnEmptied(At(id), Emptying::kWiped);
  storage(id).Wipe();
}

void Cluster::OnEmptied(Machine& machine, Emptying how) {
  machine.old_disk = {machine.storage->TakeVolume(), EndpointOf(machine.id)};
  observers_.Notify(&ClusterObserver::OnEmptying, machine.id, how);
  observers_.Notify(&ClusterObserver::OnEmptied, machine.id, how);
}

void Cluster::OnReplaced(Machine& machine, ExitReason reason) {
  if (reason == ExitReason::kRestore) return observers_.Notify(&ClusterObserver::OnRestoredItself, machine.id);
  if (reason == ExitReason::kSetAside) return OnEmptied(machine, Emptying::kSetAside);
  probes_.Hit(Probe::k_bootstrap_discarded);
  OnEmptied(machine, Emptying::kDiscarded);
}

void Cluster::ReturnOldDisk(NodeId id) {
  CHECK(!StepOf(id));
  world_.Narrate(Name(id) + " gets its old disk back");
  const OldDisk old = std::exchange(At(id).old_disk, std::nullopt).value();
  storage(id).Load(old.image, true);
  observers_.Notify(&ClusterObserver::OnOldDiskReturned, id, old.address != EndpointOf(id));
}

void Cluster::PutBack(NodeId id, const Storage::Volume& image) {
  CHECK(!StepOf(id));
  observers_.Notify(&ClusterObserver::OnRolledBack, id);
  storage(id).Load(image, true);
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
  observers_.Notify(&ClusterObserver::OnMoved, id);
}

NodeId Cluster::Copy(NodeId id) {
  probes_.Hit(Probe::k_copy_made);
  Machine& copy = AddMachine(NodeId(kFirstCopyId + copy_count()), NodeOf(id));
  world_.Note(Name(id) + " is copied to " + EndpointOf(copy.id).host);
  copy.storage->Load(storage(id).TakeVolume(), world_.draws().Chance(kCopyIsSynced, io::ActorOf(id), kCopyIsSyncedPpm));
  observers_.Notify(&ClusterObserver::OnCopied, id, copy.id);
  return copy.id;
}

NodeId Cluster::AddNeighbour(NodeId node, std::optional<NodeId> beside) {
  Machine& machine = AddMachine(NodeId(kFirstCopyId + copy_count()), node);
  machine.is_neighbour = true;
  observers_.Notify(&ClusterObserver::OnNeighbourAdded, machine.id, beside);
  return machine.id;
}

void Cluster::Delete(NodeId id) {
  world_.Note(Name(id) + " is deleted");
  KeepDown(id);
  Crash(id);
  std::erase(ids_, id);
}

bool Cluster::CorruptRecord(NodeId id, std::uint64_t which) {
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
  observers_.Notify(&ClusterObserver::OnRecordCorrupted, id);
  return true;
}

bool Cluster::WasCopied(NodeId node) const {
  return std::ranges::any_of(machines_ | std::views::keys, [&](NodeId id) { return id != node && NodeOf(id) == node; });
}

}  // namespace metasrv::sim
