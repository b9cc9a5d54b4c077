// The part of `Judges` that inspects the packets which nodes send and receive.
#include "common/check.h"
#include "consensus/core.h"
#include "sim/checkers/invariants/leader_steps.h"
#include "sim/checkers/invariants/profile_truth.h"
#include "sim/checkers/truth/judges.h"

namespace metasrv::sim {
namespace {

// Returns whether the node may send the confirmation of a read. Besides a leader, that is a node which has just stepped
// down: the response that confirmed the read may also have ended the leadership before the confirmation is sent.
bool MayConfirmReads(const RaftCore& core) {
  return std::holds_alternative<Leader>(core.role()) || !core.membership().current().IsVoter(core.options().id) ||
         core.quarantined() || core.space() == SpaceLevel::kCritical;
}

}  // namespace

const Log* Judges::LeaderLog(NodeId id, Term term) const {
  const auto found = nodes_.find(id);
  if (found == nodes_.end() || found->second.raft == nullptr) return nullptr;
  const RaftCore& core = found->second.raft->core();
  const bool leads = core.hard_state().term == term && std::holds_alternative<Leader>(core.role());
  return leads ? &core.log() : nullptr;
}

void Judges::OnLeave(const io::Packet& packet) {
  Watched& sender = At(packet.from);
  if (packet.kind == io::PacketKind::kReply) OnReplySent(sender, packet.bytes);
  if (packet.kind != io::PacketKind::kMessage) return;
  CHECK(message_.ParseFromArray(packet.bytes.data(), static_cast<int>(packet.bytes.size())));
  // A fault has forged this message. Only the receiver's reaction to it is checked.
  const bool is_forged = message_.cluster_id() == kForeignClusterId;
  if (is_forged) return;
  one_voter_.OnSend(packet.from, sender.id, Incarnation(message_.incarnation()), sender.membership);
  read_rounds_.OnSend({packet.from, packet.to}, message_, world_.now());
  loyalty_.OnSend({packet.from, packet.to}, message_, world_.now());
  fresh_ids_.OnSend(packet.from, sender.incarnation, message_);
  switch (message_.body_case()) {
    case pb::PeerMessage::kAppendRequest: {
      const Term term(message_.append_request().term());
      election_safety_.OnActsAsLeader(packet.from, term);
      if (LeaderLog(packet.from, term) != nullptr) OnAppendSent(sender, message_);
      if (sender.own_fork && sender.own_fork->term == term) return;  // OnForkStored checks these entries.
      return promises_.OnSend(sender.id, message_, sender.disk, nullptr);
    }
    case pb::PeerMessage::kReadIndexResponse:
      if (!message_.read_index_response().has_end() || MayConfirmReads(sender.raft->core())) return;
      return verdict_.Broken(kReadsWaitForTheirRound, Name(packet.from) + " confirms a read, and does not lead");
    case pb::PeerMessage::kTimeoutNow: return OnHandOver(sender, NodeId(message_.to()));
    case pb::PeerMessage::kVoteRequest:
      // Only pre-votes are checked. A real vote request has waited for an fsync, and the membership may have changed
      // meanwhile.
      if (message_.vote_request().pre_vote()) recorded_disks_.OnRequest(message_, sender.raft->membership());
      return;
    case pb::PeerMessage::kVoteResponse:
      probes_.Hit(Probe::k_vote_checked);
      recorded_disks_.OnVote(message_);
      break;
    case pb::PeerMessage::kAppendResponse:
      probes_.Hit(Probe::k_ack_checked);
      if (const auto& answer = message_.append_response(); LeaderLog(packet.to, Term(answer.term())) != nullptr) {
        At(packet.to).windows.OnReceipt(sender.id, LogIndex(answer.received_end()));
      }
      break;
    case pb::PeerMessage::kSnapshotAck: {
      probes_.Hit(Probe::k_snapshot_ack_checked);
      if (message_.snapshot_ack().next() == 0) break;
      sender.staged_in = sender.incarnation;
      sender.staged_from = NodeId(message_.to());
      break;
    }
    default: return;
  }
  const Log* leader_log = LeaderLog(packet.to, Term(message_.append_response().term()));
  promises_.OnSend(packet.from, message_, sender.disk, leader_log);
}

void Judges::OnReplySent(Watched& sender, std::string_view bytes) {
  --sender.open_calls;
  pb::ForwardReply reply;
  if (!reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !reply.has_process()) return;
  if (sender.own_fork && !sender.disk.SurvivesCrash(*sender.own_fork) && reply.process().has_fork()) {
    verdict_.Broken(kLeadDurable, Name(sender.machine) + " announces a fork that a crash can take back");
  }
  if (sender.raft != nullptr && reply.has_survey()) CheckProfile(ViewOf(sender), reply.process(), verdict_);
}

void Judges::OnAppendSent(Watched& leader, const pb::PeerMessage& message) {
  if (const auto& request = message.append_request(); request.entries_size() > 0) {
    const LogIndex begin(request.has_prev() ? request.prev().index() + 1 : 0);
    const LogIndex end(begin.value() + request.entries_size());
    leader.windows.OnSent(leader.raft->core(), NodeId(message.to()), begin, end, verdict_);
    CheckEntriesSent(ViewOf(leader), NodeId(message.to()), verdict_);
    CheckRemovalHeldBack(leader.raft->core(), NodeId(message.to()), end, verdict_);
  }
  const Instant now = leader.clock->Now();
  const RaftOptions& options = leader.raft->core().options();
  if (!making_way_.IsDue(leader.machine, now, options)) return;
  const Instant lately = now - options.election_timeout_min;
  const auto* role = std::get_if<Leader>(&leader.raft->core().role());
  making_way_.OnSample(
      leader.machine, now, options,
      {.quorum_has_answered = removal_quorum_.QuorumAnsweredSince(ViewOf(leader), leader.membership, lately),
       .has_committed = role == nullptr || leader.raft->commit_end() > role->term_start,
       .free_bytes = leader.device->disk().free_bytes(),
       .space_change_count = leader.device->disk().space_change_count()});
}

void Judges::OnHandOver(const Watched& node, NodeId successor) {
  const auto* leader = std::get_if<Leader>(&node.raft->core().role());
  const Progress* progress = leader != nullptr ? leader->tracker.Find(successor) : nullptr;
  if (progress != nullptr) CheckLeadershipTransfer(ViewOf(node), successor, progress->match_end(), verdict_);
}

// Schedules a check of a leader whenever a packet reaches it. A response can tell the leader that a member has a new
// directory id, and no write or trace event would show that change.
void Judges::OnArrive(const io::Packet& packet) {
  Watched& receiver = At(packet.to);
  if (packet.kind == io::PacketKind::kRequest) ++receiver.open_calls;
  const auto sender = nodes_.find(packet.from);
  if (!receiver.leads || sender == nodes_.end()) return;
  Hear(receiver);
  removal_quorum_.OnMessageReceived(packet.to, sender->second.id, receiver.clock->Now());
}

void Judges::OnDisconnect(NodeId node, NodeId peer) {
  probes_.Hit(Probe::k_disconnect_seen);
  const Raft* raft = At(node).raft;
  if (raft == nullptr) return;
  // The node reacts to the closed connection after a short delay, during which it may answer another heartbeat.
  loyalty_.OnDisconnect(node, peer, world_.now() + raft->core().options().heartbeat_interval / 10);
}

}  // namespace metasrv::sim
