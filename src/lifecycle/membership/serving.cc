#include "lifecycle/membership/serving.h"

#include <optional>
#include <utility>

#include "lifecycle/membership/choose_cluster.h"
#include "lifecycle/membership/left_behind.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// A node gives up the cluster that it has bootstrapped, and that has no other member, if another cluster claims it.
// Without client data nothing is lost, so it discards its directory, unless the claimant may be the import of a member
// that it has had. With data it stops only for an older cluster, and keeps that data.
std::optional<Failure> YieldToOlderCluster(const Facts& facts) {
  const View& view = facts.view;
  if (!facts.classifier().began_empty() || facts.raft.membership().nodes.size() > 1) return std::nullopt;
  const bool was_always_alone = !view.has_removed_member && view.recorded.size() <= 1;
  for (const ProbeResult& probe : facts.Peers()) {
    if (!probe.claims() || probe.is_own_cluster) continue;
    const bool is_older = IsOlderCluster(facts, probe);
    if (!view.has_client_data && (is_older || was_always_alone)) return Failure{ExitReason::kDiscard, probe.address};
    if (is_older && !view.has_removed_member) return Failure{ExitReason::kContradicted, probe.address};
  }
  return std::nullopt;
}

}  // namespace

Next Serving::Step(const Facts& facts, Effects& effects) {
  if (was_removed_ && facts.IsMember() && HasLeader(facts.raft)) was_removed_ = false;
  if (was_removed_) return Wait{Wait::Reason::kRemoved};
  if (const std::optional<Wait> fork = FindLeftBehind(facts, effects.joins)) return *fork;
  // A learner can complete its start before it has received any entry.
  if (facts.is_grace_expired && ChooseCluster(facts, effects.out)) return Wait();
  if (effects.joins.IsNeeded(facts) || facts.is_grace_expired)
    effects.joins.Ask(facts, {.is_serving = true}, effects.out);
  if (std::optional<Failure> failure = YieldToOlderCluster(facts)) return *std::move(failure);
  if (facts.is_grace_expired && facts.view.other_history)
    return Wait{Wait::Reason::kDiverged, *facts.view.other_history};
  return Wait();
}

// A displaced learner learns it only from this refusal, because the leader no longer sends it anything. A voter waits
// for the committed membership instead, because its directory may still hold the vote.
Next Serving::OnJoinEnded(const Facts& facts, const JoinEnded& ended) {
  was_removed_ = ended.result == JoinEnded::Result::kRemoved;
  const bool is_displaced =
      ended.result == JoinEnded::Result::kCopy && !facts.raft.membership().IsVoter(facts.setup.node);
  if (is_displaced) return Failure{ExitReason::kCopy};
  return Wait();
}

}  // namespace metasrv::lifecycle
