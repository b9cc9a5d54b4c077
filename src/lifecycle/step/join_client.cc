#include "lifecycle/step/join_client.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/prng.h"

namespace metasrv::lifecycle {
namespace {

constexpr std::uint64_t kJoinPauseMinMillis = 100;
constexpr std::uint64_t kJoinPauseSpreadMillis = 600;

// Returns whether the node asks to be a voter. An existing learner does so only if `join` or `single` is set, or if a
// move or a repair has demoted it.
bool WantsVote(const Setup& setup, const Directory& directory, const Membership& membership) {
  if (membership.IsVoter(setup.node)) return true;
  const bool has_moved = directory.record.former != Incarnation() || directory.record.follows != ClusterId();
  const bool asks = !setup.join.empty() || setup.mode != StartMode::kJoin;
  return !setup.learner && (asks || has_moved || !membership.IsLearner(setup.node));
}

// Only the operator undoes a removal: with a plain `join`, or by emptying the directory. A repair or an import does not
// count as emptying it, and nor does a directory that stayed empty because the leader never reached it.
bool MayUndoRemoval(const Setup& setup, const Raft& raft) {
  const bool is_new = setup.is_first_start && !raft.log().last() && setup.mode != StartMode::kRejoin;
  return !setup.join.empty() && (setup.has_plain_join || is_new);
}

// Returns whether a leader treats this process as a member. An append does not show that, because a removed node gets
// appends too, until it knows of its removal. It gets no snapshot.
bool IsListedByLeader(const Facts& facts) {
  const auto lists = [](const ProbeResult& peer) {
    return peer.is_own_cluster && peer.profile().leads && peer.claims();
  };
  return facts.view.snapshot_progress != 0 || std::ranges::any_of(facts.Peers(), lists);
}

}  // namespace

// The addresses in `join` take precedence.
std::vector<Endpoint> JoinTargets(const Facts& facts, const Rejections* rejections) {
  // A directory with entries also asks a node of another cluster if `join` names it, so that the operator sees its
  // refusal.
  const bool asks_any = rejections != nullptr && facts.raft.log().last() && !facts.classifier().is_forked();
  std::vector<Endpoint> configured;
  std::vector<Endpoint> others;
  for (const ProbeResult& probe : facts.Peers()) {
    if (!probe.profile().has_leader || (rejections != nullptr && rejections->contains(probe.address))) continue;
    if (probe.is_configured && (probe.is_own_cluster || asks_any)) {
      configured.push_back(probe.address);
    } else if (probe.is_own_cluster) {
      others.push_back(probe.address);
    }
  }
  const bool was_refused = rejections != nullptr && !rejections->empty();
  return !configured.empty() || !facts.HasTriedJoin() || was_refused ? configured : others;
}

JoinClient::JoinClient(const Setup& setup, const Directory& directory, const Raft& raft)
    : wants_vote_(WantsVote(setup, directory, raft.membership())), may_undo_removal_(MayUndoRemoval(setup, raft)) {}

void JoinClient::Observe(const Facts& facts) {
  if (may_undo_removal_ && !was_listed_) was_listed_ = IsListedByLeader(facts);
}

bool JoinClient::IsNeeded(const Facts& facts) const {
  const Raft& raft = facts.raft;
  return !facts.IsMember() || raft.disk_refused() || (wants_vote_ && !raft.membership().IsVoter(facts.setup.node));
}

JoinRequest JoinClient::RequestFor(const Facts& facts, const Asker& asker) const {
  const Raft& raft = facts.raft;
  const Setup& setup = facts.setup;
  const Directory& directory = facts.directory;
  const bool is_recorded = raft.membership().identity.Recorded(setup.node) == directory.id && !raft.disk_refused();
  // A recorded voter stops being a member only by a removal. The state may lack that removal's fencing token, because
  // it keeps a limited number, and a backup keeps none.
  const bool may_join_anew = !setup.join.empty() && !asker.is_serving && (may_undo_removal_ || !is_recorded);
  const bool asks_last_removal = may_undo_removal_ && !asker.is_serving && !last_removal_;
  const bool is_confirmed = directory.record.former == directory.id;
  return {
      .node = setup.node,
      .address = setup.address,
      .directory = directory.id,
      .cluster = facts.cluster().value(),
      .is_empty = !raft.log().last(),
      .learner = !wants_vote_,
      .has_moved = directory.record.former != Incarnation() && raft.membership().Contains(setup.node) && !is_recorded,
      // A learner that has moved back to its old address is in Joining, not Moved, although the leader may have
      // promoted its former directory id.
      .owns_former_address = asker.is_at_former_address || is_confirmed || facts.RecordedAddress() == setup.address,
      .must_be_listed = !may_join_anew && !facts.AwaitsFork(),
      .last_removal = asks_last_removal ? std::nullopt : std::optional(last_removal_.value_or(LogIndex())),
      .asks_last_removal = asks_last_removal};
}

void JoinClient::Ask(const Facts& facts, const Asker& asker, Output& out) {
  if (target_ || facts.now < next_at_) return;
  const std::vector<Endpoint> targets = JoinTargets(facts, asker.rejections);
  if (targets.empty()) return;
  target_ = targets[count_++ % targets.size()];
  out.join.emplace(*target_, RequestFor(facts, asker));
}

std::optional<Endpoint> JoinClient::OnEnded(const Facts& facts, const JoinEnded& ended) {
  CHECK(target_.has_value());
  std::optional<Endpoint> asked = std::exchange(target_, std::nullopt);
  if (ended.last_removal) {
    // The removal of a node that was listed after its start has followed that start, so the node must not undo it.
    last_removal_ = was_listed_ ? LogIndex() : *ended.last_removal;
    return std::nullopt;
  }
  // The pause is randomised, so that two copies of one directory do not disrupt each other's join requests forever.
  const std::uint64_t pause = kJoinPauseMinMillis + MixHash(facts.setup.instance_id, count_) % kJoinPauseSpreadMillis;
  next_at_ = facts.now + Duration::Millis(static_cast<std::int64_t>(pause));
  last_error_ = ended.detail;
  return asked;
}

std::vector<std::string> JoinClient::Errors(const Facts& facts, const Rejections& rejections) const {
  std::vector<std::string> errors;
  for (const auto& [address, refusal] : rejections) errors.push_back(refusal);
  for (const Endpoint& address : facts.setup.join) {
    const PeerProber::Peer* peer = facts.prober.Find(address);
    if (peer != nullptr && !peer->error.empty()) errors.push_back(peer->error);
  }
  if (rejections.empty() && !last_error_.empty()) errors.push_back(last_error_);
  return errors;
}

}  // namespace metasrv::lifecycle
