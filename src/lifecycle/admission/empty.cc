#include "lifecycle/admission/empty.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// Of the nodes in `join` that may bootstrap, the one with the lowest id and address does so. This depends only on their
// configurations, so an outdated probe response cannot let two nodes bootstrap.
bool HasBootstrapPriority(const Facts& facts) {
  return std::ranges::none_of(facts.Peers(), [&setup = facts.setup](const ProbeResult& peer) {
    const Profile& other = peer.profile();
    return other.may_bootstrap && peer.is_configured &&
           std::tie(other.node, other.address) < std::tie(setup.node, setup.address);
  });
}

}  // namespace

// The bootstrap delay is only an optimisation. If a cluster claims this node as a member later, Serving yields to it.
Next Empty::Step(const Facts& facts, Effects& effects) {
  const Raft& raft = facts.raft;
  Output& out = effects.out;
  CHECK(!raft.log().last());
  for (const ProbeResult& probe : facts.Peers()) {
    if (probe.is_configured && !probe.profile().IsEmpty()) return ToUndecided();
    if (!probe.claims()) continue;
    out.notes.push_back({Note::Kind::kClaimed, probe.address});
    return ToUndecided();
  }
  if (facts.now < until_ || facts.AwaitsClaim() || !raft.CanLead()) return Wait();
  const bool is_single = facts.setup.mode == StartMode::kSingle;
  if (auto next = is_single ? std::nullopt : AwaitPeers(facts, effects.joins)) return *std::move(next);
  if (auto wait = facts.setup.asks_archive ? AwaitArchive(facts, out) : std::nullopt) return *std::move(wait);
  if (is_single && raft.term() != Term(0)) return ToUndecided();
  if (const ClusterId cluster = facts.directory.record.bootstrapped; cluster != ClusterId()) {
    out.bootstrap = Bootstrap{cluster};
  } else {
    out.store.emplace(facts.directory).record.bootstrapped = ClusterId(effects.random.Next() | 1);
  }
  return Wait();
}

// The bootstrap waits for every node of `join`. At the deadline the process exits, so that a supervisor can restart it
// with a corrected `join`, unless a restore from the archive has begun.
std::optional<Next> Empty::AwaitPeers(const Facts& facts, const JoinClient& joins) const {
  const std::optional<Endpoint> silent = FindPeerWithData(facts);
  if (!silent && HasBootstrapPriority(facts)) return std::nullopt;
  Wait wait;
  if (silent && facts.prober.WasTried(*silent)) {
    const PeerProber::Peer& peer = *facts.prober.Find(*silent);
    wait = {Wait::Reason::kSilentPeer, *silent,
            peer.answer ? "the address leads to the node at " + ToString(peer.answer->profile.address) +
                              "; correct DNS or `join`"
                        : peer.error};
  }
  if (deadline_.HasPassed(facts) && !archive_)
    return Failure{ExitReason::kJoinFailed, {}, joins.Errors(facts, {}), wait};
  return wait;
}

// The bootstrap waits while the archive may hold an earlier cluster. The first call requests a read of the archive.
std::optional<Wait> Empty::AwaitArchive(const Facts& facts, Output& out) {
  out.reads_archive = !archive_;
  const ArchiveRead& read = archive_ ? *archive_ : archive_.emplace();
  if (read.result == ArchiveRead::Result::kNoData) return std::nullopt;
  const std::optional<Endpoint> voter = FindPeerWithData(facts, read.voters);
  return Wait{voter && facts.prober.WasTried(*voter) ? Wait::Reason::kFormerVoter : Wait::Reason::kArchive,
              voter.value_or(Endpoint()), read.detail, read.remedy};
}

// A restore needs a listing of the archive that is newer than the responses of the empty voters. So the voters must be
// empty at two consecutive reports.
Next Empty::OnArchiveRead(const Facts& facts, ArchiveRead read) {
  if (read.result == ArchiveRead::Result::kRefused)
    return Failure{ExitReason::kArchiveHasData, {}, {read.detail}, {.remedy = read.remedy}};
  const bool are_empty = !read.voters.empty() && !FindPeerWithData(facts, read.voters);
  const bool were_empty = std::exchange(voters_were_empty_, are_empty);
  if (read.result == ArchiveRead::Result::kRestorable && are_empty && were_empty)
    return Failure{ExitReason::kRestore, {}, {read.detail}};
  archive_ = std::move(read);
  return Wait();
}

}  // namespace metasrv::lifecycle
