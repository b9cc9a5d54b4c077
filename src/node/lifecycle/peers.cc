// Surveys: which addresses a process asks, what it answers, and what it learns.
#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

constexpr Duration kSlowInterval = Duration::Seconds(2);  // for addresses that may never answer

const std::vector<FormerAddress>& FormerAddresses(const Raft& raft) {
  static const std::vector<FormerAddress> kNone;
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  return fork ? fork->former : kNone;
}

bool Has(const std::map<NodeId, Endpoint>& addresses, NodeId node, const Endpoint& address) {
  const auto found = addresses.find(node);
  return found != addresses.end() && found->second == address;
}

bool IsOfParent(const Raft& raft, const FormerAddress& address) {
  return std::ranges::find(FormerAddresses(raft), address) != FormerAddresses(raft).end();
}

// Entries that this log has purged were committed, and reach the asker in a snapshot.
bool Continues(const Log& log, const std::optional<LogId>& committed) {
  return !committed || log.IdAt(committed->index) == committed || committed->index.Next() < log.begin();
}

}  // namespace

// --- asking

// A member that has a leader and its role has nothing to find out.
bool Lifecycle::IsCalm(const View& view) const {
  if (const auto* joining = std::get_if<Joining>(&state_)) return joining->was_removed;
  const auto* serving = std::get_if<Serving>(&state_);
  return serving != nullptr && (serving->was_removed || (HasLeader(view.raft) && !NeedsJoin(view.raft)));
}

// A calm leader surveys the nodes that it does not hear: one of them may be back with an empty directory.
Targets Lifecycle::TargetsOf(const View& view) const {
  Targets targets;
  const bool is_calm = IsCalm(view);
  if (!has_begun_ || (is_calm && !view.raft.leads())) return targets;
  const auto is_silent = [&](NodeId node) { return node != setup_.node && !Contains(view.heard, node); };
  for (const FormerAddress& former : FormerAddresses(view.raft)) {
    if (!view.addresses.contains(former.node)) targets[former.address] = {.interval = kSlowInterval};
  }
  // A missing node may have moved, know no present address, and be known only by `join`.
  if (!is_calm || !targets.empty() || std::ranges::any_of(std::views::keys(view.addresses), is_silent)) {
    for (const Endpoint& address : setup_.join)
      targets[address] = {.interval = is_calm ? kSlowInterval : kSurveyInterval};
  }
  for (const Endpoint& address : setup_.repair.voters) {
    if (!is_calm) targets[address] = {};
  }
  if (const auto* listening = std::get_if<Listening>(&state_); listening != nullptr && listening->archive) {
    for (const Endpoint& address : listening->archive->voters) targets[address] = {};
  }
  // A snapshot may take the old address out of the node table.
  if (const auto* moved = std::get_if<Moved>(&state_)) targets[moved->from] = {};
  for (const auto* addresses : {&view.recorded, &view.addresses}) {
    for (const auto& [node, address] : *addresses) {
      if (Contains(view.upstream, node) || (is_calm && !is_silent(node))) continue;
      targets[address] = {.expected = node};
    }
  }
  targets.erase(setup_.address);
  return targets;
}

void Lifecycle::AskPeers(const View& view) {
  for (Endpoint& address : survey_.Due(now_, TargetsOf(view), !IsCalm(view))) {
    const std::optional<NodeId> expected = survey_.Find(address)->expected;
    out_.surveys.emplace_back(std::move(address), Question{ProfileOf(view), expected});
  }
}

void Lifecycle::Handle(Surveyed surveyed, const View& view) {
  const Survey::Peer& peer = survey_.OnResult(now_, surveyed.address, std::move(surveyed.result));
  if (!peer.answer || peer.answer->profile.life == 0 || surveyed.address == setup_.address) return;
  const Answer answer = *peer.answer;
  const Profile& profile = answer.profile;
  const bool is_self = profile.life == setup_.life;
  // A name that is not the process's own may be stale, or stand for several processes of which another one is useful.
  const bool can_help = std::holds_alternative<Corrupt>(state_) ? answer.can_refill.value_or(true) : profile.has_leader;
  const bool is_useful =
      peer.expected ? peer.expected == profile.node && profile.standing != Standing::kOutside : can_help;
  const bool is_by_alias = profile.standing != Standing::kUnknown && profile.address != surveyed.address;
  if (is_self || (is_by_alias && !is_useful)) out_.reconnect.push_back(surveyed.address);
  if (is_self || !(kinship(view.raft).IsOurs(profile) || profile.fork)) return;
  if (is_by_alias && profile.address != setup_.address && !IsCalm(view)) survey_.Hint(profile.address);
  LearnAddress(profile, view);
  for (const Endpoint& address : answer.peers) {
    if (address != setup_.address && !IsCalm(view)) survey_.Hint(address);
  }
}

void Lifecycle::Handle(const Questioned& questioned, const View& view) {
  const Profile& asker = questioned.question.asker;
  if (asker.life == setup_.life) return;
  LearnAddress(asker, view);
  const bool claims = questioned.question.expected == setup_.node && asker.standing == Standing::kMember;
  if (!IsCalm(view) || (claims && !kinship(view.raft).IsOurs(asker))) survey_.Hint(asker.address, claims);
}

void Lifecycle::Handle(const Contacted& contacted, const View&) { survey_.Hint(contacted.address, true); }

// A voter may count at an address that this node's log does not have yet, and be needed to elect a leader.
void Lifecycle::LearnAddress(const Profile& profile, const View& view) {
  const Raft& raft = view.raft;
  const bool counts = raft.membership().IsVoter(profile.node) && raft.CountsDisk(profile.node, profile.directory);
  if (!counts || profile.node == setup_.node || profile.standing == Standing::kUnknown) return;
  if (!kinship(raft).IsOurs(profile) || Contains(view.heard, profile.node)) return;
  if (!Has(view.addresses, profile.node, profile.address)) out_.addresses.emplace_back(profile.node, profile.address);
}

// --- what the answers say

// Connections to swapped addresses fail again and again, so one failed question does not make a recent answer void.
std::vector<Sighting> Lifecycle::Sightings(const Raft& raft, bool with_recent) const {
  std::vector<Sighting> sightings;
  for (const auto& [address, peer] : survey_.peers()) {
    const bool is_recent = with_recent && now_ <= peer.answered_at + kSurveyTimeout;
    const std::optional<Answer>& answer = is_recent ? peer.last_answer : peer.answer;
    if (!answer || answer->profile.life == setup_.life) continue;
    const bool claims = answer->profile.standing == Standing::kUnknown ? peer.has_claimed : answer->claims;
    sightings.push_back(kinship(raft).Classify(address, *answer, claims, std::ranges::count(setup_.join, address) > 0));
  }
  return sightings;
}

bool Lifecycle::AwaitsClaim() const {
  return std::ranges::any_of(std::views::values(survey_.peers()),
                             [](const Survey::Peer& peer) { return peer.has_claimed && !peer.was_tried; });
}

// Why a node without a leader may wait until the operator acts. The advice gives a directory with entries up, so a
// member must have shown that its cluster can do without it.
std::optional<Wait> Lifecycle::FindObstacle(const Raft& raft) const {
  const std::optional<LogId> last = raft.log().last();
  const bool is_bound = last || kinship(raft).is_forked();
  const auto obstacle_at = [&](const Sighting& peer) -> Wait {
    using enum Wait::Reason;
    const Answer& answer = peer.answer;
    if (peer.endangers_import) return {answer.profile.has_leader ? kUnprovenImport : kNone, peer.address};
    if (is_bound && !peer.is_ours)
      return {answer.profile.standing == Standing::kMember ? kOtherCluster : kNone, peer.address};
    const bool counts =
        Counts(answer.recorded, directory_.id) || (HasNewId() && Counts(answer.recorded, directory_.record.former));
    const bool is_elsewhere = answer.voter_address != setup_.address;
    // An import records no directory, so it is no evidence of another one.
    const bool is_replaced = is_elsewhere && answer.recorded != Incarnation() && answer.profile.last >= last;
    const bool is_superseded = answer.can_refill == true && (IsUnrecordedImport(raft) || is_replaced);
    if (answer.voter_address && !counts && (last ? is_superseded : is_elsewhere))
      return {kNotCounted, *answer.voter_address};
    return {!last && answer.profile.keeps_data ? kCorruptPeer : kNone, peer.address};
  };
  // A node of `join` counts most, because any other one may be of a clone.
  std::optional<Wait> found;
  int best = 0;
  for (const Sighting& peer : Sightings(raft)) {
    const Wait wait = obstacle_at(peer);
    const int rank = 1 + (peer.is_configured ? 2 : 0) + (wait.reason == Wait::Reason::kNotCounted ? 1 : 0);
    if (wait.reason == Wait::Reason::kNone || rank <= best) continue;
    found = wait;
    best = rank;
  }
  return found;
}

// Another process that runs as this node, and has the better right to.
std::optional<Endpoint> Lifecycle::FindOriginal(const View& view) const {
  for (const Sighting& sighting : Sightings(view.raft)) {
    const Profile& other = sighting.profile();
    if (other.life == 0 || other.node != setup_.node || !sighting.is_ours) continue;
    const bool has_own_name =
        sighting.address == setup_.address && other.cluster != ClusterId() && other.cluster == cluster(view.raft);
    const bool has_own_id = other.directory == directory_.id && !std::holds_alternative<Serving>(state_);
    if (has_own_name || has_own_id || HoldsFormerPlace(other, view.raft)) return sighting.address;
  }
  return std::nullopt;
}

// Without a cluster id, only the address tells this node's original from the same node id in another cluster.
bool Lifecycle::HoldsFormerPlace(const Profile& other, const Raft& raft) const {
  const auto* moved = std::get_if<Moved>(&state_);
  if (moved == nullptr) return false;
  if (other.directory == directory_.record.former || other.standing == Standing::kUnknown) return true;
  const bool may_be_foreign = cluster(raft) == ClusterId() && other.cluster != ClusterId();
  return other.standing == Standing::kMember && (!may_be_foreign || other.address == moved->from);
}

// --- answering

Standing Lifecycle::StandingOf(const View& view) const {
  if (is_storing_ || std::holds_alternative<Failed>(state_)) return Standing::kOutside;
  if (std::holds_alternative<Moved>(state_)) return Standing::kMoved;
  const bool is_member = IsMember(view.raft) && !HasMoved(view) && !std::holds_alternative<Forking>(state_);
  return is_member ? Standing::kMember : Standing::kOutside;
}

Profile Lifecycle::ProfileOf(const View& view) const {
  const Raft& raft = view.raft;
  Profile profile{.node = setup_.node,
                  .directory = directory_.id,
                  .life = setup_.life,
                  .cluster = cluster(raft),
                  .standing = StandingOf(view),
                  .address = setup_.address,
                  .client_address = setup_.client_address,
                  .term = raft.term(),
                  .last = raft.log().last(),
                  .committed = raft.log().IdBefore(raft.commit_end()),
                  .may_bootstrap = setup_.mode == StartMode::kIfAllAreEmpty || setup_.mode == StartMode::kSingle,
                  .keeps_data = setup_.repair.keeps_data};
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  if (fork && profile.standing != Standing::kOutside && profile.cluster == raft.cluster())
    profile.fork = Fork{fork->parent, fork->entry};
  if (profile.standing == Standing::kMember) {
    profile.leads = raft.leads();
    profile.has_leader = HasLeader(raft);
  } else if (profile.standing == Standing::kMoved) {
    profile.former = directory_.record.former;
    profile.pledge = directory_.record.pledge;
    profile.gathers = std::get<Moved>(state_).gathers;
    CHECK(!profile.gathers || profile.pledge == Incarnation());
  }
  return profile;
}

// Moved nodes may know only one common address, and find each other through the process there.
std::vector<Endpoint> Lifecycle::PeersFor(const Profile& asker, const View& view) const {
  std::vector<Endpoint> peers;
  for (const Sighting& sighting : Sightings(view.raft)) {
    const Profile& other = sighting.profile();
    const bool is_kin = sighting.is_ours || (other.fork && other.fork->parent == cluster(view.raft));
    if (is_kin && other.life != asker.life && sighting.address != setup_.address) peers.push_back(sighting.address);
  }
  for (const std::optional<NodeId> node : {std::optional(asker.node), view.raft.leader()}) {
    if (node && view.addresses.contains(*node)) peers.push_back(view.addresses.at(*node));
  }
  return peers;
}

Answer Lifecycle::AnswerTo(const Question& question, const View& view) const {
  const Profile& asker = question.asker;
  const Raft& raft = view.raft;
  Answer answer{.profile = ProfileOf(view), .peers = PeersFor(asker, view)};
  answer.can_refill = answer.profile.standing == Standing::kMember && CanRefill(asker.node, raft);
  // A moved directory of a fork answers too: it may be the only one that can tell a voter what became of its pledge.
  if (answer.profile.standing != Standing::kMember && !answer.profile.fork) return answer;
  answer.recorded = raft.membership().identity.Recorded(asker.node);
  if (Continues(raft.log(), asker.committed)) answer.holds_end = EndOf(asker.committed);
  if (answer.profile.standing != Standing::kMember) return answer;
  // The node table keeps a node until its removal is applied.
  const bool is_recorded = Has(view.recorded, asker.node, asker.address) && view.addresses.contains(asker.node);
  const bool is_listed = is_recorded || Has(view.addresses, asker.node, asker.address);
  answer.claims = is_listed && asker.node != setup_.node && !IsOfParent(raft, {asker.node, asker.address});
  answer.has_no_vote = !raft.membership().IsVoter(asker.node);
  // The leader validates a join by the recorded address, not by the one at which it has heard the node.
  const auto& addresses = view.recorded.contains(asker.node) ? view.recorded : view.addresses;
  if (!answer.has_no_vote && addresses.contains(asker.node)) answer.voter_address = addresses.at(asker.node);
  const auto is_asker = [&](const FormerAddress& former) { return former.node == asker.node; };
  answer.left_behind = std::ranges::any_of(FormerAddresses(raft), is_asker) && !raft.membership().IsVoter(asker.node);
  answer.has_purged_end = asker.committed && asker.committed->index.Next() < raft.log().begin();
  return answer;
}

}  // namespace metasrv::lifecycle
