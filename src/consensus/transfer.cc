// Leadership transfer (thesis §3.10), and what a bad disk means for leadership.
#include <algorithm>
#include <tuple>

#include "common/check.h"
#include "consensus/core.h"
#include "consensus/quorum.h"

namespace metasrv {

const char* ToString(TransferResult result) {
  switch (result) {
    case TransferResult::kDone: return "done";
    case TransferResult::kDeposed: return "deposed";
    case TransferResult::kTimedOut: return "timed out";
    case TransferResult::kNotLeader: return "not leader";
    case TransferResult::kNotVoter: return "not a voter";
    case TransferResult::kSelf: return "leads already";
    case TransferResult::kNoTarget: return "no target";
    case TransferResult::kInProgress: return "in progress";
  }
  return "?";
}

bool RaftCore::IsTransferring() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->transfer.has_value();
}

bool RaftCore::LeaseIsForfeit() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->sent_timeout_now;
}

// --- the choice of a successor

// A follower assesses its own reads, and declines when they fail.
Abilities RaftCore::AbilitiesOf(NodeId follower) const {
  const Progress* progress = std::get<Leader>(role_).tracker.Find(follower);
  if (progress == nullptr || !progress->fitness() ||
      progress->last_heard() + options_.election_timeout_min <= step_.now)
    return Assess({});
  const Fitness& reported = *progress->fitness();
  return Assess({.contact = Condition::Contact::kReported,
                 .is_installing = progress->takes_snapshot(),
                 .declines_to_lead = !reported.may_lead,
                 .space = reported.is_short_of_space ? SpaceLevel::kLow : SpaceLevel::kEnough,
                 .disk = reported.disk,
                 .read = Condition::Read::kServed});
}

// The least limited one, then the most caught-up, then the most recently heard.
std::optional<NodeId> RaftCore::BestSuccessor(const auto& qualifies) const {
  const Tracker& tracker = std::get<Leader>(role_).tracker;
  const auto rank = [&](NodeId id) {
    return std::tuple(AbilitiesOf(id).leads.cause, tracker.Find(id)->match_end(), tracker.Find(id)->last_heard());
  };
  std::optional<NodeId> best;
  for (const auto& [id, progress] : tracker.peers()) {
    if (!MayTakeOver(id) || !AbilitiesOf(id).CanLeadDespite(Limitation::kLowSpace) || !qualifies(id)) continue;
    if (!best || rank(id) > rank(*best)) best = id;
  }
  return best;
}

// Writes wait while a successor catches up, so a leader that may stay chooses none that lags.
bool RaftCore::HasCommittedEntries(NodeId follower) const {
  return std::get<Leader>(role_).tracker.Find(follower)->match_end() >= commit_.end();
}

// If most voters are short of space, further writes would fill them, and then not even a deletion could commit.
std::optional<NodeId> RaftCore::SuccessorWithSpace() const {
  const auto has_space = [this](NodeId id) { return AbilitiesOf(id).CanLeadDespite(Limitation::kDiskSlow); };
  const auto is_short = [this](NodeId id) {
    return id == options_.id || AbilitiesOf(id).leads.cause == Limitation::kLowSpace;
  };
  const NodeSet voters = membership_.current().Voters();
  if (std::ranges::count_if(voters, has_space) < std::ranges::count_if(voters, is_short)) return std::nullopt;
  return BestSuccessor([&](NodeId id) { return has_space(id) && HasCommittedEntries(id); });
}

// Without a faster quorum, every commit would wait for a slow disk under the next leader too.
std::optional<NodeId> RaftCore::FasterSuccessor() const {
  const auto is_faster = [this](NodeId id) {
    return AbilitiesOf(id).CanLeadDespite(Limitation::kLowSpace) &&
           IsFaster(*std::get<Leader>(role_).tracker.Find(id)->fitness(), fitness());
  };
  if (!HasQuorum(membership_.current(), is_faster)) return std::nullopt;
  return BestSuccessor([&](NodeId id) {
    return is_faster(id) && AbilitiesOf(id).CanLeadDespite(Limitation::kDiskSlow) && HasCommittedEntries(id);
  });
}

// --- leader side

void RaftCore::Handle(const TransferLeadership& transfer) {
  std::optional<TransferResult> refused = RefuseTransfer(transfer.to);
  const std::optional<NodeId> to = transfer.to || refused ? transfer.to : BestSuccessor([](NodeId) { return true; });
  if (!refused && !to) refused = TransferResult::kNoTarget;
  if (refused) {
    step_.out.transfer_done.push_back({transfer.id, *refused, to});
    return;
  }
  std::get<Leader>(role_).transfer = RunningTransfer{
      .id = transfer.id, .to = *to, .deadline = step_.now + options_.election_timeout_min, .streak = transfer.streak};
  Trace(TraceKind::kTransferStarted, hard_state_.term.value(), to->value());
  AdvanceTransfer();
}

std::optional<TransferResult> RaftCore::RefuseTransfer(std::optional<NodeId> to) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return TransferResult::kNotLeader;
  if (to == options_.id) return TransferResult::kSelf;
  if (leader->transfer) return TransferResult::kInProgress;
  if (to && !MayTakeOver(*to)) return TransferResult::kNotVoter;
  return std::nullopt;
}

// During a joint change only a node that is a voter after it: a voter that is being removed could not finish the
// change.
bool RaftCore::MayTakeOver(NodeId id) const {
  const Membership& now = membership_.current();
  return !now.configs.empty() && Contains(now.configs.back(), id);
}

// Tells the target to campaign once nothing is missing there.
void RaftCore::AdvanceTransfer() {
  if (!IsTransferring()) return;
  auto& leader = std::get<Leader>(role_);
  if (leader.transfer->told) return;
  const Progress* progress = leader.tracker.Find(leader.transfer->to);
  CHECK(progress != nullptr);
  CHECK_LE(progress->match_end(), log_.end());
  if (progress->match_end() < log_.end()) return;
  // From now on the target's election may begin at any time: no promise to this leader holds any more.
  leader.sent_timeout_now = true;
  DropLease(LeaseEnd::kTransfer);
  leader.transfer->told = true;
  SendNow(leader.transfer->to, TimeoutNow{.term = hard_state_.term, .streak = leader.transfer->streak});
}

// `from` has entered a later term: for the target of a transfer that means that it campaigns.
void RaftCore::NoteSuccessor(NodeId from) {
  if (IsTransferring() && std::get<Leader>(role_).transfer->to == from) EndTransfer(TransferResult::kDone);
}

void RaftCore::EndTransfer(TransferResult result) {
  auto& leader = std::get<Leader>(role_);
  CHECK(leader.transfer.has_value());
  const RunningTransfer ended = *leader.transfer;
  leader.transfer.reset();
  step_.out.transfer_done.push_back({ended.id, result, ended.to});
  Trace(TraceKind::kTransferEnded, static_cast<std::uint64_t>(result), ended.to.value());
  // What was held back meanwhile goes on.
  if (result == TransferResult::kTimedOut) AdvanceChanges();
}

// --- target side

void RaftCore::OnMessage(NodeId from, const TimeoutNow& message) {
  CHECK_EQ(message.term, hard_state_.term);
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != from || !MayCampaign()) return;
  Trace(TraceKind::kTimeoutNow, hard_state_.term.value() + 1, from.value());
  StartElection(true);
}

// --- disk

Fitness RaftCore::fitness() const {
  return {disk_.health(), CanLead() && is_ready_, disk_.space() != SpaceLevel::kEnough, disk_.sync_latency()};
}

void RaftCore::Handle(const DiskHealth& health) {
  const bool leads = std::holds_alternative<Leader>(role_);
  disk_.SetSyncLatency(health.sync_latency);
  if (health.level != disk_.SetHealth(health.level))
    Trace(TraceKind::kDiskHealth, static_cast<std::uint64_t>(health.level), leads ? 1 : 0);
  // A candidate's own vote would never count. A leader would stop accepting writes once its log cache is full, but it
  // still serves reads and watches, so it makes way only for a successor.
  if (health.level != DiskLevel::kStalled || std::holds_alternative<Follower>(role_)) return;
  if (!leads || CanOthersElect()) BecomeFollower(hard_state_.term, std::nullopt);
}

// An election needs a quorum of durable votes. A disk that is slow like this node's may be part of the same stall.
bool RaftCore::CanOthersElect() const {
  const auto can_vote = [this](NodeId id) {
    if (!AbilitiesOf(id).acknowledges.yes()) return false;
    const Fitness& reported = *std::get<Leader>(role_).tracker.Find(id)->fitness();
    return reported.disk == DiskLevel::kOk || IsFaster(reported, fitness());
  };
  return HasQuorum(membership_.current(), can_vote) && BestSuccessor(can_vote).has_value();
}

}  // namespace metasrv
