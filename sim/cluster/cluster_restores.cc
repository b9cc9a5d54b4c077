// Restores of directories: from a backup while the cluster runs, or from the archive by a node itself.

#include <algorithm>
#include <ranges>
#include <utility>

#include "peer.pb.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr Property kSelfRestoreHasArchive = {
    "a cluster that restores itself has its archive's data",
    "A node restores the archive only after all directories are lost, and then has the records of its last entry.",
    "docs/decisions/0047"};
constexpr Property kNoFormerMember = {"a new cluster owes nothing to the old one",
                                      "A node of a restored cluster never looks for a member of the original.",
                                      "docs/decisions/0047"};

}  // namespace

NodeSet Cluster::AddRestoredCluster(const std::vector<std::string>& backup, const NodeSet& nodes) {
  NodeSet machines;
  std::map<NodeId, Endpoint> members;
  for (const NodeId node : nodes) members[node] = EndpointOf(machines.emplace_back(AddNeighbour(node, std::nullopt)));
  Restored& restored = imports_.emplace_back(Restore(backup, members));
  restored.original = histories_.main().checkers.history().issued_seqs();
  Branch& branch = histories_.Import(restored);
  for (const NodeId id : machines) {
    histories_.Assign(id, branch);
    storage(id).Import(restored.disks.at(NodeOf(id)));
  }
  return machines;
}

bool Cluster::LacksRecord(NodeId holder, NodeId node) const {
  for (const Entry& entry : std::views::reverse(At(holder).storage->DurableLog().entries)) {
    if (entry.kind == EntryKind::kMembership)
      return entry.membership->IsVoter(node) && RecordOf(*entry.membership, node) == metasrv::Incarnation();
  }
  return false;
}

void Cluster::ImportOwnExport(NodeId id, const std::vector<std::string>& backup) {
  WipeDisk(id);
  At(id).volume.is_unrecorded_import =
      std::ranges::any_of(ids_, [&](NodeId other) { return LacksRecord(other, NodeOf(id)); });
  const Restored& restored = imports_.emplace_back(OldMemberOn(NodeOf(id), ImportLines(backup).value()));
  histories_.Assign(id, histories_.Import(restored));
  storage(id).Import(restored.disks.begin()->second);
}

bool Cluster::ArchiveShowsOneVoter() {
  const archive::Catalog catalog = archive::ReadCatalog(*archive_.bucket().Connect()).value();
  const auto ends = archive::FindIntervals(catalog, {});
  if (ends.empty()) return false;
  // A restored cluster begins with one voter, in an entry that no machine has appended.
  std::size_t voters = 1;
  for (const auto& [id, membership] : stored_memberships_) {
    const bool is_archived = id.index <= ends.back()->to.index && id.term <= ends.back()->to.term;
    if (is_archived && membership.identity.cluster == ends.back()->history().cluster)
      voters = membership.Voters().size();
  }
  return voters == 1;
}

void Cluster::OnRestoredItself(Machine& machine) {
  const auto expected = std::exchange(archived_records_, std::nullopt);
  if (!expected && options_.bootstrap_if_empty == 0 && ArchiveShowsOneVoter()) probes_.Hit(Limit::kUnarchivedPeers);
  if (!expected) return verdict_.Broken(kSelfRestoreHasArchive, Name(machine.id) + " restores beside its cluster");
  probes_.Hit(Probe::k_restored_itself);
  const Restored& restored = imports_.emplace_back(NewClusterOn({{NodeOf(machine.id), machine.storage->found()}}));
  is_imported_ = true;
  machine.volume = {.directory = {.machine = machine.id, .node = NodeOf(machine.id), .is_imported = true}};
  Branch& main = histories_.main();
  main.checkers.OnDiskReplaced(machine.id);
  main.checkers.OnRestored(restored);
  histories_.Register(restored.membership.identity.cluster, main);
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && SameRecord(a.second, b.second);
  };
  if (!std::ranges::equal(main.checkers.history().model().state().records, *expected, is_same)) {
    verdict_.Broken(kSelfRestoreHasArchive, "the records differ");
  }
}

// Checks that a restored cluster does not contact the original, unless the original has contacted it first. Runs with
// connections are exempt, because there a stale address can lead to any machine.
void Cluster::CheckContact(const io::Packet& packet) {
  if (options_.peer_streams != 0 || !machines_.contains(packet.to)) return;
  const Machine& from = At(packet.from);
  if (!from.is_neighbour) called_.insert(&histories_.Of(packet.to));
  const Branch& branch = histories_.Of(from.id);
  if (!from.is_neighbour || At(packet.to).is_neighbour || !branch.is_import || called_.contains(&branch)) return;
  // A node sends `identify` to every known address that is silent. Other packets prove nothing, because faults send
  // them from any machine.
  pb::ForwardRequest request;
  if (packet.kind != io::PacketKind::kRequest || !request.ParseFromString(std::string(packet.bytes))) return;
  if (request.has_identify()) verdict_.Broken(kNoFormerMember, Name(packet.from) + " calls " + Name(packet.to));
}

}  // namespace metasrv::sim
