#include "lifecycle/membership/joining.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/escape.h"
#include "lifecycle/membership/choose_cluster.h"
#include "lifecycle/membership/left_behind.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// How long a node keeps trying, per address in `join`, while none of those addresses can be reached.
constexpr Duration kRetryTimePerAddress = Duration::Seconds(2);

Next EndJoining(Output& out) {
  out.notes.push_back({Note::Kind::kJoined});
  return ToRegistering{.must_write = true};
}

}  // namespace

Next Joining::Step(const Facts& facts, Effects& effects) {
  const Raft& raft = facts.raft;
  JoinClient& joins = effects.joins;
  if (was_removed_) return Wait{Wait::Reason::kRemoved};
  if (facts.HasMoved()) return ToUndecided();
  if (facts.IsUnrecordedImport() && FindSurvivor(facts)) return ToImported{facts.now};
  if (!joins.IsNeeded(facts) && HasLeader(raft)) return EndJoining(effects.out);
  deadline_.ExtendOnProgress(facts, facts.view.snapshot_progress + raft.log().end().value());
  if (!facts.view.upstream.empty()) deadline_.Extend(facts);
  RejectOtherNames(facts);
  RejectUnboundLeaders(facts);
  if (const std::optional<Wait> fork = FindLeftBehind(facts, joins, &rejections_)) {
    deadline_.Extend(facts);
    return *fork;
  }
  // The node starts afresh, because the chosen cluster refused this directory while it belonged to another one.
  if (ChooseCluster(facts, effects.out, rejections_)) return ToJoining();
  const std::vector<std::string> errors = joins.Errors(facts, rejections_);
  const bool is_exhausted = IsExhausted(facts, joins);
  exhausted_since_ = is_exhausted ? std::optional(exhausted_since_.value_or(facts.now)) : std::nullopt;
  const Duration attempts = rejections_.empty() ? kRetryTimePerAddress * std::ssize(facts.setup.join) : Duration();
  if (deadline_.HasPassed(facts) || (is_exhausted && facts.now >= *exhausted_since_ + attempts))
    return Failure{ExitReason::kJoinFailed, {}, errors, FindObstacle(facts).value_or(Wait())};
  joins.Ask(facts, {.rejections = &rejections_}, effects.out);
  const bool is_lost =
      !HasLeader(raft) && JoinTargets(facts, &rejections_).empty() && (facts.is_grace_expired || !rejections_.empty());
  const Wait wait{is_lost ? Wait::Reason::kNoLeader : Wait::Reason::kJoin, {}, errors.empty() ? "" : errors.back()};
  return is_lost ? FindObstacle(facts).value_or(wait) : wait;
}

Next Joining::OnJoinEnded(const Endpoint& asked, const JoinEnded& ended, Output& out) {
  if (ended.result == JoinEnded::Result::kRefused) rejections_[asked] = ended.detail;
  return ended.result == JoinEnded::Result::kJoined ? EndJoining(out) : Wait();
}

// A wrong `join` must not make a node serve the keys of another cluster. A node that repairs or has moved its directory
// is known to belong to its cluster, so the names of a running cluster can change one node at a time.
void Joining::RejectOtherNames(const Facts& facts) {
  const Setup& setup = facts.setup;
  const bool is_known =
      setup.mode == StartMode::kRejoin || facts.directory.record.former != Incarnation() || facts.IsMember();
  if (is_known || setup.cluster_name.empty()) return;
  for (const ProbeResult& probe : facts.Peers()) {
    const std::string& name = probe.profile().cluster_name;
    if (name.empty() || name == setup.cluster_name) continue;
    rejections_[probe.address] = "the node at " + ToString(probe.address) + " has the `cluster_name` " +
                                 Printable(name) + ", and this one " + Printable(setup.cluster_name) +
                                 ": correct `join`, or the name";
  }
}

// During an upgrade, a single node that began with an import or a takeover has no cluster id until it is upgraded.
void Joining::RejectUnboundLeaders(const Facts& facts) {
  for (const ProbeResult& probe : facts.Peers()) {
    if (!probe.is_configured || !probe.profile().leads || probe.profile().cluster != ClusterId()) continue;
    rejections_[probe.address] = "the node at " + ToString(probe.address) + " has no cluster id: upgrade it first";
  }
}

// Returns whether further attempts are pointless, because every address has refused or cannot be reached.
bool Joining::IsExhausted(const Facts& facts, const JoinClient& joins) const {
  const Setup& setup = facts.setup;
  if (joins.is_asking() || !JoinTargets(facts, &rejections_).empty()) return false;
  if (!rejections_.empty()) return true;
  // The last volume with data was lost while this node was joining. Its next start will bootstrap or restore.
  if (setup.mode == StartMode::kIfAllAreEmpty && facts.IsBootstrapCandidate() && !FindPeerWithData(facts)) return true;
  const auto is_closed = [&](const Endpoint& address) {
    const PeerProber::Peer* peer = facts.prober.Find(address);
    return HasLiteralHost(address) && peer != nullptr && peer->was_tried && !peer->answer && !peer->timed_out;
  };
  const bool has_cluster = facts.IsMember() || facts.classifier().is_forked() || !facts.view.upstream.empty();
  return !has_cluster && !setup.join.empty() && std::ranges::all_of(setup.join, is_closed) &&
         std::ranges::none_of(facts.Peers(), &ProbeResult::is_own_cluster);
}

}  // namespace metasrv::lifecycle
