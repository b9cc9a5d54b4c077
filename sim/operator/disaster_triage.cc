#include "sim/operator/disaster_triage.h"

#include <algorithm>
#include <vector>

#include "common/remedy_action.h"

namespace metasrv::sim {
namespace {

constexpr Duration kPollInterval = Duration::Seconds(1);
// The quorum counts as lost after this long without a leader. It exceeds a start, a repair and an election in a row.
constexpr Duration kLeaderlessMax = Duration::Seconds(12);

}  // namespace

void DisasterTriage::Begin() {
  leader_seen_at_ = world_.now();
  Poll();
}

void DisasterTriage::Poll() {
  witness_.on_look();
  if (Leader()) leader_seen_at_ = world_.now();
  world_.After(kPollInterval, [this] { Poll(); });
}

std::optional<NodeId> DisasterTriage::Leader() const {
  const auto voters_led = [this](NodeId id) {
    const bool leads = cluster_.Running(id) && !cluster_.Stopping(id) && cluster_.Find(id)->raft().leads();
    return leads ? cluster_.Find(id)->raft().membership().Voters().size() : 0;
  };
  const NodeId best = std::ranges::max(cluster_.ids(), {}, voters_led);
  return leader_seen_at_ && voters_led(best) > 0 ? std::optional(best) : std::nullopt;
}

bool DisasterTriage::IsOver() const {
  const std::optional<NodeId> leader = Leader();
  return leader && std::ranges::all_of(cluster_.ids(), [&](NodeId id) {
           if (!cluster_.Ready(id) || cluster_.Stopping(id)) return false;
           const Raft& lead = cluster_.Find(*leader)->raft();
           const Raft& own = cluster_.Find(id)->raft();
           const bool counts =
               lead.membership().IsVoter(id) ? lead.CountsDisk(id, own.incarnation()) : cluster_.LearnsOnly(id);
           return counts && own.leader() == leader && own.cluster() == lead.cluster() &&
                  cluster_.ReadableEnd(id) == lead.log().end();
         });
}

bool DisasterTriage::HasUnclaimedBootstrap() const {
  const NodeId first = cluster_.ids().front();
  const std::optional<NodeId> leader = Leader();
  if (!leader || !cluster_.Running(first)) return false;
  const Raft& lead = cluster_.Find(*leader)->raft();
  const Raft& own = cluster_.Find(first)->raft();
  return own.leads() && own.cluster() != lead.cluster() && !lead.membership().Contains(first);
}

bool DisasterTriage::IsInProduction(NodeId machine) const {
  const std::optional<NodeId> leader = Leader();
  return leader && cluster_.Running(machine) && cluster_.Find(machine)->cluster() == cluster_.Find(*leader)->cluster();
}

bool DisasterTriage::Serves(NodeId machine) const {
  return IsInProduction(machine) && cluster_.Ready(machine) && cluster_.Find(machine)->raft().leader() == Leader() &&
         cluster_.Find(*Leader())->raft().membership().Contains(machine);
}

// If two clusters report each other as foreign, the operator keeps that of the leader. If only nodes of the leader's
// cluster are reported, the operator believes the report.
bool DisasterTriage::IsDispensable(NodeId machine) const {
  if (!Serves(machine)) return Leader().has_value();
  bool is_reported = false;
  for (const NodeId reporter : cluster_.ids()) {
    for (const Advice& advice : cluster_.Running(reporter) ? cluster_.AdviceOf(reporter) : std::vector<Advice>()) {
      if (advice.remedy.action != Remedy::Action::kBackUpAndJoin) continue;
      if (!Serves(advice.node)) return false;
      is_reported = true;
    }
  }
  return is_reported;
}

bool DisasterTriage::IsQuorumLost() const {
  return leader_seen_at_ && !Leader() && world_.now() >= *leader_seen_at_ + kLeaderlessMax;
}

void DisasterTriage::OnRestoring() {
  witness_.on_look();
  has_restored_ = true;
  leader_seen_at_ = world_.now();
}

}  // namespace metasrv::sim
