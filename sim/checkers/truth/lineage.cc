#include "sim/checkers/truth/lineage.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "archive/catalog.h"
#include "node/wire.h"

namespace metasrv::sim {
namespace {

constexpr Property kArchiveIsNotIgnored = {
    "an empty cluster does not ignore its archive",
    "With `backup.if_empty` set, no node bootstraps a cluster while the archive holds a lost one.",
    "docs/decisions/0047"};

constexpr Property kAsksPeersFirst = {"a first node asks its peers",
                                      "With `bootstrap_if_empty`, no node bootstraps a second cluster.",
                                      "docs/reference/config-and-cli.md, §6.2"};

// Returns whether `directory` bootstraps a cluster by writing `entry`, the first one of a log. Followers store that
// entry too, but it records only the directory that created it.
bool Bootstraps(const Entry& entry, const Directory& directory) {
  return std::ranges::count(directory.ids, RecordOf(*entry.membership, directory.node)) > 0;
}

bool SendsLog(const node::Decoded& message) {
  return std::holds_alternative<pb::SnapshotOffer>(message.body) ||
         std::get_if<AppendRequest>(std::get_if<Message>(&message.body)) != nullptr;
}

}  // namespace

Branch& Lineage::Update(NodeId machine) {
  const node::Node* node = histories_.all().size() > 1 ? cluster_.Find(machine) : nullptr;
  if (node == nullptr) return histories_.Of(machine);
  // On the node that starts a fork, Node::cluster changes only after the step that writes the fork's entry. So a
  // leader's cluster id is taken from Raft.
  const ClusterId cluster = node->raft().leads() ? node->raft().cluster() : node->cluster();
  Branch* bound = histories_.Find(cluster);
  if (bound == nullptr || bound == &histories_.Of(machine) || derived_.contains({&histories_.Of(machine), cluster}))
    return histories_.Of(machine);
  if (cluster_.storage(machine).IsEmpty()) {
    histories_.Assign(machine, *bound);
  } else {
    histories_.Follow(machine, *bound, truth_.DirectoryOf(machine).is_moved);
  }
  return *bound;
}

// --- Directories

void Lineage::OnDiskReplaced(NodeId machine) {
  Of(machine).OnDiskReplaced(machine);
  histories_.Assign(machine, histories_.main());
}

void Lineage::OnCopied(NodeId original, NodeId copy) {
  Of(copy).Add(copy, cluster_.NodeOf(copy), truth_.InheritedId(copy).value_or(Incarnation()));
  if (Of(original).IsCorrupt(original)) Of(copy).OnRecordCorrupted(copy);
}

void Lineage::OnNeighbourAdded(NodeId machine, std::optional<NodeId> beside) {
  Of(machine).Add(machine, cluster_.NodeOf(machine), Incarnation());
  if (beside) histories_.Assign(machine, histories_.Of(*beside));
}

// --- Imports and restores

void Lineage::OnMembersImported(NodeId machine, const std::vector<Entry>& entries) {
  is_imported_ = true;
  histories_.main().replicas.OnMembersImported(machine, entries);
}

void Lineage::OnRestored(const Restored& restored) {
  is_imported_ = true;
  histories_.main().replicas.OnRestored(imports_.emplace_back(restored));
  histories_.Register(restored.membership.identity.cluster, histories_.main());
}

void Lineage::OnRestoredBeside(const NodeSet& machines, const Restored& restored) {
  imports_.emplace_back(restored).original = histories_.main().replicas.history().issued_seqs();
  Branch& branch = histories_.Import(imports_.back());
  for (const NodeId machine : machines) histories_.Assign(machine, branch);
}

void Lineage::OnOwnExportImported(NodeId machine, const Restored& restored) {
  histories_.Assign(machine, histories_.Import(imports_.emplace_back(restored)));
}

bool Lineage::ArchiveShowsOneVoter() {
  const archive::Catalog catalog = archive::ReadCatalog(*cluster_.archive().bucket().Connect()).value();
  const auto ends = archive::FindIntervals(catalog, {});
  if (ends.empty()) return false;
  // A restored cluster begins with one voter, in an entry that no machine has appended.
  std::size_t voters = 1;
  for (const auto& [id, membership] : truth_.stored_memberships()) {
    const bool is_archived = id.index <= ends.back()->to.index && id.term <= ends.back()->to.term;
    if (is_archived && membership.identity.cluster == ends.back()->history().cluster)
      voters = membership.Voters().size();
  }
  return voters == 1;
}

void Lineage::OnRestoredItself(NodeId machine) {
  const auto expected = std::exchange(archived_records_, std::nullopt);
  if (!expected && options_.bootstrap_if_empty == 0 && ArchiveShowsOneVoter()) probes_.Hit(Limit::kUnarchivedPeers);
  if (!expected) return verdict_.Broken(kSelfRestoreHasArchive, Name(machine) + " restores beside its cluster");
  probes_.Hit(Probe::k_restored_itself);
  Replicas& main = histories_.main().replicas;
  main.OnDiskReplaced(machine);
  OnRestored(NewClusterOn({{cluster_.NodeOf(machine), cluster_.storage(machine).found()}}));
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && SameRecord(a.second, b.second);
  };
  if (!std::ranges::equal(main.history().model().state().records, *expected, is_same))
    verdict_.Broken(kSelfRestoreHasArchive, "the records differ");
}

// --- Bootstraps and forks

// Only the original machines count, because the `join` of a copy may name nothing but other copies.
void Lineage::OnLaunched(NodeId machine, const node::NodeOptions& options) {
  asks_peers_first_[machine] = options.bootstrap_if_empty && Contains(cluster_.nodes(), machine);
}

void Lineage::OnNodeStarted(NodeId machine) {
  if (const node::Node& node = *cluster_.Find(machine); !cluster_.storage(machine).IsEmpty() &&
                                                        node.cluster() == node.raft().cluster() &&
                                                        node.raft().membership().identity.cluster == ClusterId()) {
    derived_.emplace(&histories_.Of(machine), node.cluster());
    if (histories_.Find(node.cluster()) == nullptr) histories_.Register(node.cluster(), histories_.Of(machine));
  }
  Of(machine).OnRunning(machine, cluster_.Find(machine)->raft(), cluster_.machine(machine).clock(),
                        cluster_.storage(machine));
}

void Lineage::OnLogIssued(NodeId machine, const io::LogBatch& batch) {
  for (const Entry& entry : batch.append) {
    if (entry.kind != EntryKind::kMembership) continue;
    const ClusterId cluster = entry.membership->identity.cluster;
    // After a crash a node bootstraps again, under the same cluster id.
    if (entry.id.index == LogIndex(0) && Bootstraps(entry, truth_.DirectoryOf(machine))) {
      OnBootstrap(machine);
    } else if (histories_.Find(cluster) != nullptr) {
      continue;
    }
    if (BeginsFork(entry)) OnFork(machine, entry);
    histories_.Register(cluster, histories_.Of(machine));
  }
  Of(machine).OnLogIssued(machine, batch);
}

void Lineage::OnBootstrap(NodeId machine) {
  if (archived_records_) verdict_.Broken(kArchiveIsNotIgnored, Name(machine) + " bootstraps a cluster");
  Replicas& main = histories_.main().replicas;
  const bool is_first = !is_imported_ && main.committed_end() == LogIndex(0) && Contains(cluster_.nodes(), machine);
  if (is_first) return main.OnBootstrapped();
  if (asks_peers_first_[machine]) verdict_.Broken(kAsksPeersFirst, Name(machine) + " does");
  histories_.Bootstrap(machine);
}

void Lineage::OnFork(NodeId machine, const Entry& entry) {
  const Branch& parent = histories_.Of(machine);
  if (IsContinuedBy(truth_.SituationOf(parent), *entry.membership)) {
    world_.Note(Name(machine) + " continues the cluster as a fork");
    return probes_.Hit(Probe::k_fork_after_move);
  }
  world_.Note(Name(machine) + " begins a clone");
  LogIndex copied_end = parent.replicas.committed_end();
  for (const NodeId voter : cluster_.UsedWithin(world_.now() - Instant())) {
    if (HoldsVote(truth_.DirectoryOf(voter), *entry.membership))
      copied_end = std::min(copied_end, truth_.FrozenEnd(voter).value_or(copied_end));
  }
  histories_.Clone(machine, entry, copied_end);
}

void Lineage::OnPacketArrived(const io::Packet& packet) {
  if (histories_.all().size() > 1 && packet.kind == io::PacketKind::kMessage && cluster_.storage(packet.to).IsEmpty())
    BindEmptyReceiver(packet);
  Of(packet.to).OnPacketArrived(packet);
}

// Two imports may share a cluster id, and an empty directory belongs to the one that sends it a log.
void Lineage::BindEmptyReceiver(const io::Packet& packet) {
  const auto message = node::Decode(packet.bytes);
  const node::Node& receiver = *cluster_.Find(packet.to);
  Branch& sender = histories_.Of(packet.from);
  if (!message || !derived_.contains({&sender, message->cluster}) || receiver.cluster() != message->cluster) return;
  // A node that installs a snapshot has chosen its history, although its disk does not show it yet.
  if (message->to == cluster_.NodeOf(packet.to) && SendsLog(*message) && !receiver.status().installing)
    histories_.Assign(packet.to, sender);
}

}  // namespace metasrv::sim
