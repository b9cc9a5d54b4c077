// An empty node with `single` or `bootstrap_if_empty`: the first node of a new cluster, or a member that has lost its
// volume.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

bool IsEmpty(const Profile& profile) {
  return profile.standing == Standing::kOutside && !profile.last && !profile.keeps_data;
}

// The first address that has not answered as an empty node of its own. A wrong name may lead to the asker itself, or
// to the node of another address, and their answers say nothing about the node that is meant.
std::optional<Endpoint> FindUnproven(const Survey& survey, const Endpoint& own,
                                     const std::vector<Endpoint>& addresses) {
  std::map<Endpoint, Endpoint> asked_at = {{own, own}};  // by the address that the process tells
  for (const Endpoint& address : addresses) {
    if (address == own) continue;
    const Survey::Peer* peer = survey.Find(address);
    if (peer == nullptr || !peer->answer || !IsEmpty(peer->answer->profile)) return address;
    if (asked_at.emplace(peer->answer->profile.address, address).first->second != address) return address;
  }
  return std::nullopt;
}

}  // namespace

// A node without entries is empty. If it has a term, a leader has reached it, so `single` alone must not bootstrap.
bool Lifecycle::MayBeFirst(const Raft& raft) const {
  if (raft.log().last()) return false;
  if (setup_.mode == StartMode::kSingle) return raft.term() == Term(0) || setup_.asks_archive;
  return setup_.mode == StartMode::kIfAllAreEmpty && directory_.record.follows == ClusterId();
}

// The delay only saves work. A claim that comes later has the same effect, through YieldToOlderCluster.
void Lifecycle::Advance(Listening& listening, const View& view) {
  CHECK(!view.raft.log().last());
  for (const Sighting& sighting : Sightings(view.raft)) {
    if (sighting.is_configured && !IsEmpty(sighting.profile())) return Enter(Idle{});
    if (!sighting.claims) continue;
    Tell({Note::Kind::kClaimed, sighting.address});
    return Enter(Idle{});
  }
  if (now_ < listening.until || AwaitsClaim() || !view.raft.CanLead()) return;
  const bool is_single = setup_.mode == StartMode::kSingle;
  if (!is_single && AwaitsPeers(listening, view.raft)) return;
  if (setup_.asks_archive && AwaitsArchive(listening, view.raft)) return;
  if (is_single && view.raft.term() != Term(0)) return Enter(Idle{});
  if (directory_.record.bootstrapped == ClusterId()) {
    Directory next = directory_;
    next.record.bootstrapped = ClusterId(random_.Next() | 1);
    return Store(std::move(next));
  }
  out_.bootstrap = Bootstrap{directory_.record.bootstrapped};
  Enter(Bootstrapping{});
}

void Lifecycle::Handle(const Bootstrapped&, const View& view) {
  CHECK(std::holds_alternative<Bootstrapping>(state_));
  // Raft ignores the bootstrap when the disk has just become full or stalled.
  view.raft.log().last() ? Enter(Idle{.must_register = true}) : Enter(Listening{now_});
}

// The exit lets a supervisor apply a corrected `join`. A restore that has begun is not given up.
bool Lifecycle::AwaitsPeers(const Listening& listening, const Raft& raft) {
  const std::optional<Endpoint> silent = FindPeerWithData(raft);
  if (!silent && GoesFirst(raft)) return false;
  if (silent && survey_.WasTried(*silent)) {
    const Survey::Peer& peer = *survey_.Find(*silent);
    wait_ = {Wait::Reason::kSilentPeer, *silent,
             peer.answer ? "the address leads to the node at " + ToString(peer.answer->profile.address) +
                               "; correct DNS or `join`"
                         : peer.error};
  }
  if (now_ >= deadline_ && !listening.archive) Fail({ExitReason::kJoinFailed, {}, JoinErrors({}), wait_});
  return true;
}

// The choice depends only on configurations, so an outdated answer cannot let two nodes bootstrap.
bool Lifecycle::GoesFirst(const Raft& raft) const {
  return std::ranges::none_of(Sightings(raft), [this](const Sighting& peer) {
    const Profile& other = peer.profile();
    return other.may_bootstrap && peer.is_configured &&
           std::tie(other.node, other.address) < std::tie(setup_.node, setup_.address);
  });
}

bool Lifecycle::AwaitsArchive(Listening& listening, const Raft& raft) {
  out_.reads_archive = !listening.archive;
  const ArchiveRead& read = listening.archive ? *listening.archive : listening.archive.emplace();
  if (read.result == ArchiveRead::Result::kNoData) return false;
  const std::optional<Endpoint> voter = FindPeerWithData(raft, read.voters);
  wait_ = {voter && survey_.WasTried(*voter) ? Wait::Reason::kFormerVoter : Wait::Reason::kArchive,
           voter.value_or(Endpoint()), read.detail, read.remedy};
  return true;
}

// Among `voters` and `join`. Silence proves nothing: the peer may be cut off, and still write to the archive.
std::optional<Endpoint> Lifecycle::FindPeerWithData(const Raft& raft, const std::vector<Endpoint>& voters) const {
  for (const auto* addresses : {&voters, &setup_.join}) {
    if (auto unproven = FindUnproven(survey_, setup_.address, *addresses)) return unproven;
  }
  if (voters.empty()) return std::nullopt;
  // The archive lags, so it may lack voters that were added since.
  for (const Sighting& sighting : Sightings(raft)) {
    if (sighting.profile().last || sighting.profile().keeps_data) return sighting.address;
  }
  return std::nullopt;
}

// The listing that permits a restore must be newer than the answers of the empty voters, hence two reports.
void Lifecycle::Handle(ArchiveRead read, const View& view) {
  auto* listening = std::get_if<Listening>(&state_);
  if (listening == nullptr) return;
  if (read.result == ArchiveRead::Result::kRefused)
    return Fail({ExitReason::kArchiveHasData, {}, {read.detail}, {.remedy = read.remedy}});
  const bool are_empty = !read.voters.empty() && !FindPeerWithData(view.raft, read.voters);
  const bool were_empty = std::exchange(listening->were_empty, are_empty);
  if (read.result == ArchiveRead::Result::kRestorable && are_empty && were_empty) {
    return Fail({ExitReason::kRestore, {}, {read.detail}});
  }
  listening->archive = std::move(read);
}

// A cluster that has this node at this address is older than this directory, or is a restored copy. It cannot be told
// which, so only a node that has nothing to lose gives way.
void Lifecycle::YieldToOlderCluster(const View& view) {
  const Raft& raft = view.raft;
  if (raft.cluster() == ClusterId() || raft.cluster() != directory_.record.bootstrapped) return;
  if (raft.membership().nodes.size() > 1 || view.has_client_data) return;
  for (const Sighting& sighting : Sightings(raft)) {
    if (sighting.claims && !sighting.is_ours) return Fail({ExitReason::kDiscard, sighting.address});
  }
}

}  // namespace metasrv::lifecycle
