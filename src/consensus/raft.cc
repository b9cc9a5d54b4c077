#include "consensus/raft.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

bool RaftOptions::Validate() const {
  return heartbeat_interval > Duration() && election_timeout_min > heartbeat_interval &&
         election_timeout_max > election_timeout_min && append_entries_max > 0 && inflight_max > 0 &&
         inflight_bytes_max > 0 && LeaseSpan(Promise()) > Duration() && promote_rounds_max > 0 && changes_max > 0;
}

Duration RaftOptions::LeasePeriod(LeaseKind kind) const { return kind == LeaseKind::kNone ? Duration() : promise_max; }

Duration RaftOptions::LongestLeasePeriod() const { return std::max(election_timeout_min, promise_max); }

Duration RaftOptions::LeaseSpan(Duration promise) const {
  const Duration drift = Duration::Micros(promise.micros() * 2 * clock_drift_bound_ppm / 1'000'000);
  return promise - drift - Promise() / 4;
}

Duration RaftOptions::ClockTolerance() const {
  constexpr Duration kWallResolution = Duration::Millis(1);
  return std::max(Promise() / 8 - kWallResolution, kWallResolution);
}

const char* ToString(RoleName role) {
  switch (role) {
    case RoleName::kLearner: return "Learner";
    case RoleName::kFollower: return "Follower";
    case RoleName::kCandidate: return "Candidate";
    case RoleName::kLeader: return "Leader";
  }
  return "?";
}

Raft::Raft(const RaftOptions& options, Recovered recovered, Instant now, Prng prng)
    : core_(std::make_unique<RaftCore>(options, std::move(recovered), now, prng)) {}
Raft::~Raft() = default;
Raft::Raft(const Raft& other) : core_(std::make_unique<RaftCore>(*other.core_)) {}
Raft& Raft::operator=(const Raft& other) {
  if (this != &other) core_ = std::make_unique<RaftCore>(*other.core_);
  return *this;
}
Raft::Raft(Raft&&) noexcept = default;
Raft& Raft::operator=(Raft&&) noexcept = default;

Output Raft::Step(Instant now, Input input) { return core_->Step(now, std::move(input)); }

Instant Raft::next_deadline() const { return core_->next_deadline(); }

RaftStatus Raft::status() const { return core_->status(); }

Term Raft::term() const { return core_->hard_state().term; }
bool Raft::leads() const { return std::holds_alternative<Leader>(core_->role()); }
DiskLevel Raft::disk() const { return core_->disk(); }
std::optional<NodeId> Raft::leader() const {
  if (leads()) return core_->options().id;
  const auto* follower = std::get_if<Follower>(&core_->role());
  return follower != nullptr ? follower->leader : std::nullopt;
}
std::optional<NodeId> Raft::successor() const {
  return core_->IsTransferring() ? std::optional(std::get<Leader>(core_->role()).transfer->to) : std::nullopt;
}
bool Raft::LeaderIsFresh() const { return core_->LeaderIsFresh(); }
const Log& Raft::log() const { return core_->log(); }
LogIndex Raft::commit_end() const { return core_->commit_end(); }
LogIndex Raft::published_end() const { return leads() ? core_->PublishedEnd() : commit_end(); }
LogIndex Raft::durable_end() const { return core_->durable_end(); }
bool Raft::IsLogBacklogged() const { return core_->IsLogBacklogged(); }
LogIndex Raft::emitted_end() const { return core_->emitted_end(); }
const Membership& Raft::membership() const { return core_->membership().current(); }
std::optional<LogId> Raft::membership_id() const { return core_->membership().current_id(); }
ClusterId Raft::cluster() const { return core_->cluster(); }
Incarnation Raft::incarnation() const { return core_->incarnation(); }
bool Raft::disk_refused() const { return core_->disk_refused(); }
bool Raft::CountsDisk(NodeId voter, Incarnation disk) const { return core_->CountsDisk(voter, disk); }
bool Raft::HearsOtherDisk(NodeId node, Incarnation disk) const { return core_->HearsOtherDisk(node, disk); }
bool Raft::IsIndispensable() const { return core_->IsIndispensable(); }
bool Raft::CanLead() const { return core_->CanLead(); }
Abilities Raft::AbilitiesOf(NodeId follower) const { return core_->AbilitiesOf(follower); }
std::optional<NodeId> Raft::SuccessorWithSpace() const { return core_->SuccessorWithSpace(); }
std::optional<NodeId> Raft::FasterSuccessor() const { return core_->FasterSuccessor(); }
bool Raft::quarantined() const { return core_->quarantined(); }

bool Raft::HasRoomFor(std::size_t bytes) const {
  const std::size_t bytes_max = core_->options().uncommitted_bytes_max;
  return bytes <= bytes_max && std::get<Leader>(core_->role()).uncommitted.HasRoom(bytes, bytes_max);
}

std::optional<LogIndex> Raft::FirstMissing(Instant since) const {
  const auto* leader = std::get_if<Leader>(&core_->role());
  std::optional<LogIndex> oldest;
  if (leader == nullptr) return oldest;
  for (const auto& [id, progress] : leader->tracker.peers()) {
    // Nothing that a peer without a known prefix has may be counted on.
    if (progress.last_heard() < since || progress.mode() != Progress::Mode::kReplicate) continue;
    oldest = std::min(oldest.value_or(progress.match_end()), progress.match_end());
  }
  return oldest;
}

namespace {

RoleName NameOf(const Role& role, bool is_voter) {
  if (std::holds_alternative<Leader>(role)) return RoleName::kLeader;  // also one that removes itself
  if (!is_voter) return RoleName::kLearner;
  return std::holds_alternative<Follower>(role) ? RoleName::kFollower : RoleName::kCandidate;
}

}  // namespace

RaftStatus RaftCore::status() const {
  RaftStatus status;
  status.id = options_.id;
  status.hard_state = hard_state_;
  status.purged = log_.purged();
  status.last = log_.last();
  status.commit_end = commit_.end();
  status.durable_end = durability_.durable_end();
  status.commit_id = log_.IdBefore(commit_.end());
  status.membership = membership_.current();
  status.membership_id = membership_.current_id();
  status.quorum_lost_at = QuorumLostAt();
  status.role = NameOf(role_, status.membership.IsVoter(options_.id));
  if (const auto* follower = std::get_if<Follower>(&role_)) status.leader = follower->leader;
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    status.leader = options_.id;
    status.replication[options_.id] = log_.IdBefore(durability_.durable_end());
    for (const auto& [id, progress] : leader->tracker.peers()) {
      if (!leader->tracker.IsGone(id)) status.replication[id] = log_.IdBefore(progress.match_end());
    }
    for (const auto& [id, matched] : status.replication) {
      if (leader->tracker.Heard(id, step_.now - options_.heartbeat_interval * 2)) status.reachable.push_back(id);
    }
  }
  return status;
}

}  // namespace metasrv
