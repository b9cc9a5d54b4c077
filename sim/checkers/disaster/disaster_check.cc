#include "sim/checkers/disaster/disaster_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "peer.pb.h"
#include "sim/base/verdict.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

bool HasCommittedInTerm(const Raft& raft) {
  const std::optional<LogId> committed = raft.log().IdBefore(raft.commit_end());
  return committed && committed->term == raft.term();
}

}  // namespace

// Rebuilds the hash chain of `node` from `state` and the later entries of its log. A log that does not continue the
// state is ignored, because the node is about to reset it.
void DisasterCheck::Reset(NodeId node, const std::optional<LogChains::State>& state) {
  const LogImage& log = cluster_.storage(node).IssuedLog();
  const Entry* last = state ? log.Find(state->first.index) : nullptr;
  const bool continues =
      !state || (last != nullptr ? last->id == state->first : log.Find(state->first.index.Next()) != nullptr);
  std::vector<Entry> later_entries;
  for (const Entry& entry : log.entries) {
    if (continues && (!state || entry.id.index > state->first.index)) later_entries.push_back(entry);
  }
  chains_.Reset(node, state, later_entries);
}

void DisasterCheck::OnExiting(NodeId machine, const std::optional<node::Exit>& failure) {
  if (!failure || failure->reason != ExitReason::kContradicted) return;
  probes_.Hit(Probe::k_divergence_detected);
  if (Contains(majority_, machine)) verdict_.Broken(kMajorityServesOn, Name(machine) + ": " + failure->text);
}

void DisasterCheck::OnSalvaged(const DiskImage& image) {
  const sm::MapReader state(image.state);
  if (const auto last = sm::ReadLastApplied(state)) chains_.BeginWith({*last, SumOfRows(state)});
}

void DisasterCheck::OnOpened(NodeId node, const OpenedStores& stores) {
  served_ends_.erase(node);
  if (stores.lost_state != nullptr) return OnOpenedOutline(node, stores.log, *stores.lost_state);
  const std::optional<StateSummary>& state = stores.state;
  if (state) chains_.OnFound({state->last, state->row_sum});
  Reset(node, state ? std::optional(LogChains::State(state->last, state->row_sum)) : std::nullopt);
}

void DisasterCheck::OnOpenedOutline(NodeId node, const io::LogContents& log, const sm::Reader& lost) {
  auto last = sm::ReadLastApplied(lost);
  // The node may have purged its log up to a fetched snapshot, and crashed before that snapshot replaced the corrupt
  // state.
  if (EndOf(log.purged) > EndOf(last)) last = log.purged;
  if (last) chains_.OnFound({*last, SumOfRows(lost)});
  Reset(node, last ? std::optional(LogChains::State(*last, SumOfRows(lost))) : std::nullopt);
}

void DisasterCheck::OnLogIssued(NodeId node, const io::LogBatch& batch) {
  for (const Entry& entry : batch.append) {
    chains_.OnAppended(node, entry);
    if (entry.kind != EntryKind::kMembership) continue;
    const ClusterId cluster = entry.membership->identity.cluster;
    if (entry.id.index == LogIndex(0) && cluster != ClusterId()) has_had_peers_.try_emplace(cluster, false);
    if (entry.membership->nodes.size() > 1 && has_had_peers_.contains(cluster)) has_had_peers_[cluster] = true;
  }
}

void DisasterCheck::OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) {
  const LogChains::State state(last, row_sum);
  if (installed) {
    Reset(node, state);
  } else {
    chains_.OnApplied(node, state);
  }
}

void DisasterCheck::OnTrace(NodeId node, const TraceEvent& event) {
  if (IsElected(event) && !leaderships_.emplace(node, Term(event.a)).second)
    probes_.Hit(Probe::k_leader_returned_in_own_term);
}

bool DisasterCheck::Follows(NodeId node, NodeId leader, Term term) const {
  if (!cluster_.Running(node) || !cluster_.Running(leader)) return false;
  const Raft& raft = cluster_.Find(leader)->raft();
  const Raft& own = cluster_.Find(node)->raft();
  // A term identifies a leader only within one cluster.
  return raft.leads() && raft.term() == term && own.term() == term &&
         cluster_.Find(node)->cluster() == cluster_.Find(leader)->cluster();
}

void DisasterCheck::CheckNotClaimed(NodeId node) {
  const ClusterId own = cluster_.Find(node)->cluster();
  if (!has_had_peers_.contains(own) || has_had_peers_.at(own)) return;
  for (const NodeId other : Without(cluster_.ids(), node)) {
    const node::Node* claimant = cluster_.Find(other);
    if (claimant == nullptr || claimant->cluster() == own) continue;
    const Raft& raft = claimant->raft();
    const bool is_member = raft.membership().IsVoter(other) && raft.CountsDisk(other, raft.incarnation());
    if (is_member && claimant->nodes().contains(node) && raft.membership().identity.Recorded(node) != Incarnation())
      verdict_.Broken(kEmptyStoreYields, Name(node) + " serves a read, although " + Name(other) + " lists it");
  }
}

void DisasterCheck::OnReadServed(NodeId node, std::uint64_t /*operation*/, const node::ReadResult& view) {
  if (view.status != node::ReadStatus::kReady) return;
  if (view.leader && Follows(node, *view.leader, cluster_.Find(node)->raft().term())) {
    chains_.ExpectPrefix(kOneHistoryIsServed, node, view.applied_end, *view.leader);
  }
  if (!expects_one_history_) return;
  CheckNotClaimed(node);
  served_ends_[node] = view.applied_end;
  for (const auto& [other, end] : served_ends_) {
    // Nodes of different clusters are not compared, because empty nodes may form a second one (Limit::kNoMajority).
    if (!cluster_.Running(other) || cluster_.Find(other)->cluster() != cluster_.Find(node)->cluster()) continue;
    probes_.Hit(Probe::k_disaster_survived, other != node ? 1 : 0);
    chains_.ExpectPrefix(kOneHistoryIsServed, node, std::min(view.applied_end, end), other);
  }
}

// No operator removes a node in these runs. A node that has not applied its own membership cannot prove the loss.
void DisasterCheck::OnPacketArrived(const io::Packet& packet) {
  if (packet.kind != io::PacketKind::kReply || !cluster_.Running(packet.from) || !cluster_.Running(packet.to)) return;
  const node::Node& asker = *cluster_.Find(packet.to);
  const Raft& answering = cluster_.Find(packet.from)->raft();
  if (!answering.leads() || answering.membership().Contains(packet.to) || !asker.nodes().contains(packet.to)) return;
  pb::ForwardReply reply;
  // Only the reply to a join names the leader. A registration gets the same error, but its node then asks to join.
  if (reply.ParseFromString(std::string(packet.bytes)) && reply.error() == pb::FORWARD_NOT_A_MEMBER &&
      reply.has_leader())
    verdict_.Broken(kRemovalIsReal, Name(packet.from) + " tells " + Name(packet.to) + ": " + reply.detail());
}

void DisasterCheck::OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) {
  if (message.history_answer().has_diverged() && !HasCommittedInTerm(cluster_.Find(packet.from)->raft()))
    verdict_.Broken(kMajorityServesOn, Name(packet.from) + " convicts " + Name(packet.to) + " before its first commit");
  const auto& append = message.append_response();
  const auto& snapshot = message.snapshot_ack();
  if (append.success() && Follows(packet.from, packet.to, Term(append.term()))) {
    chains_.ExpectPrefix(kAcknowledgedIsStored, packet.from, LogIndex(append.end()), packet.to);
  } else if (snapshot.installed() && Follows(packet.from, packet.to, Term(snapshot.term()))) {
    chains_.ExpectPrefix(kAcknowledgedIsStored, packet.from, LogIndex(snapshot.last().index() + 1), packet.to);
  }
}

}  // namespace metasrv::sim
