// Tracks which history each directory belongs to, across bootstraps and forks.
#include <algorithm>
#include <ranges>

#include "common/check.h"
#include "node/wire.h"
#include "sim/checkers/invariants/recorded_disks.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr Property kArchiveIsNotIgnored = {
    "an empty cluster does not ignore its archive",
    "With `backup.if_empty` set, no node bootstraps a cluster while the archive holds a lost one.",
    "docs/decisions/0047"};

constexpr Property kAsksPeersFirst = {"a first node asks its peers",
                                      "With `bootstrap_if_empty`, no node bootstraps a second cluster.",
                                      "docs/reference/config-and-cli.md, §6.2"};

// Returns whether `directory` bootstraps a cluster by writing `entry`. Followers store the first entry too, but it
// records only the directory that created it.
bool Bootstraps(const Entry& entry, const Directory& directory) {
  const bool is_own = std::ranges::count(directory.ids, RecordOf(*entry.membership, directory.node)) > 0;
  return entry.id.index == LogIndex(0) && is_own;
}

bool CanReplaceLeader(const node::Decoded& message) {
  const auto* raft = std::get_if<Message>(&message.body);
  const auto* vote = std::get_if<VoteRequest>(raft);
  return raft != nullptr ? vote == nullptr || !vote->pre_vote : std::holds_alternative<pb::SnapshotOffer>(message.body);
}

}  // namespace

Judges& Cluster::JudgesOf(NodeId id) {
  const Machine& machine = At(id);
  if (histories_.all().size() > 1 && machine.process.node) {
    // On the node that starts a fork, Node::cluster changes only after the step that writes the fork's entry. So a
    // leader's cluster id is taken from Raft.
    const node::Node& node = *machine.process.node;
    Branch* bound = histories_.Find(node.raft().leads() ? node.raft().cluster() : node.cluster());
    if (bound != nullptr && bound != &histories_.Of(id)) {
      if (IsEmpty(machine)) {
        histories_.Assign(id, *bound);
      } else {
        histories_.Follow(id, *bound, machine.volume.directory.is_moved);
      }
    }
  }
  return histories_.Of(id).checkers;
}

NodeObserver& Cluster::ObserverOf(NodeId id) { return observer_ != nullptr ? *observer_ : JudgesOf(id); }

void Cluster::OnLogIssued(Machine& machine, const io::LogBatch& batch) {
  for (const Entry& entry : batch.append) NoteMembership(entry);
  if (observer_ != nullptr) return observer_->OnLogIssued(machine.id, batch);
  Directory& directory = machine.volume.directory;
  if (batch.incarnation && batch.incarnation != machine.volume.inherited) directory.ids.push_back(*batch.incarnation);
  for (const Entry& entry : batch.append) {
    if (entry.kind != EntryKind::kMembership) continue;
    const ClusterId cluster = entry.membership->identity.cluster;
    // After a crash a node bootstraps again, under the same cluster id.
    if (Bootstraps(entry, directory)) {
      OnBootstrap(machine);
    } else if (histories_.Find(cluster) != nullptr) {
      continue;
    }
    if (BeginsFork(entry)) OnFork(machine, entry);
    histories_.Register(cluster, histories_.Of(machine.id));
  }
  ObserverOf(machine.id).OnLogIssued(machine.id, batch);
}

void Cluster::NoteMembership(const Entry& entry) {
  if (entry.kind != EntryKind::kMembership || entry.membership->IsJoint()) return;
  const bool is_change = stored_memberships_.empty() || stored_memberships_.rbegin()->second != *entry.membership;
  if (!stored_memberships_.emplace(entry.id, *entry.membership).second || !is_change) return;
  std::string text = "membership: voters";
  for (const NodeId voter : entry.membership->Voters()) text += " " + std::to_string(voter.value());
  if (!entry.membership->Learners().empty()) text += ", learners";
  for (const NodeId learner : entry.membership->Learners()) text += " " + std::to_string(learner.value());
  world_.Narrate(text);
}

void Cluster::OnBootstrap(const Machine& machine) {
  if (archived_records_) verdict_.Broken(kArchiveIsNotIgnored, Name(machine.id) + " bootstraps a cluster");
  Judges& main = histories_.main().checkers;
  const bool is_first = !is_imported_ && main.committed_end() == LogIndex(0) && Contains(nodes_, machine.id);
  if (!is_first && machine.process.asks_peers_first) verdict_.Broken(kAsksPeersFirst, Name(machine.id) + " does");
  if (is_first) {
    main.OnBootstrapped();
  } else {
    histories_.Bootstrap(machine.id);
  }
}

void Cluster::OnFork(const Machine& initiator, const Entry& entry) {
  const Branch& parent = histories_.Of(initiator.id);
  if (IsContinuedBy(SituationOf(parent), *entry.membership)) {
    world_.Note(Name(initiator.id) + " continues the cluster as a fork");
    return probes_.Hit(Probe::k_fork_after_move);
  }
  world_.Note(Name(initiator.id) + " begins a clone");
  LogIndex copied_end = parent.checkers.committed_end();
  for (const Machine& machine : machines_ | std::views::values) {
    if (!HoldsVote(machine.volume.directory, *entry.membership)) continue;
    copied_end = std::min(copied_end, machine.volume.frozen_end.value_or(copied_end));
  }
  histories_.Clone(initiator.id, entry, copied_end);
}

void Cluster::OnLeave(const io::Packet& packet) {
  CheckContact(packet);
  if (Process& sender = At(packet.from).process; sender.node != nullptr && sender.node->raft().LeaderIsFresh()) {
    ++sender.sent_with_leader;
  }
  ObserverOf(packet.from).OnLeave(packet);
}

void Cluster::OnDisconnect(NodeId node, NodeId peer) { ObserverOf(node).OnDisconnect(node, peer); }

// An empty directory belongs to the cluster that sends it a log.
void Cluster::OnArrive(const io::Packet& packet) {
  if (histories_.all().size() > 1 && packet.kind == io::PacketKind::kMessage && IsEmpty(At(packet.to))) {
    const auto message = node::Decode(packet.bytes);
    if (!message || message->cluster == ClusterId(kForeignClusterId)) return ObserverOf(packet.to).OnArrive(packet);
    Branch* sender = histories_.Find(message->cluster);
    // A node that installs a snapshot has chosen its history, although its disk does not show it yet.
    const bool is_unbound = Find(packet.to)->cluster() == ClusterId() && !Find(packet.to)->status().installing;
    const bool is_addressee = message->to == NodeOf(packet.to) && !message->IsForOtherAddress(EndpointOf(packet.to));
    if (is_unbound && is_addressee && (!Find(packet.to)->leader() || CanReplaceLeader(*message)))
      histories_.Assign(packet.to, sender != nullptr ? *sender : histories_.main());
  }
  ObserverOf(packet.to).OnArrive(packet);
}

}  // namespace metasrv::sim
