#include "lifecycle/lifecycle.h"

#include <utility>

#include "common/check.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {

Lifecycle::Lifecycle(Setup setup, Directory directory, const Raft& raft, Instant now, Prng random)
    : setup_(std::move(setup)),
      random_(random),
      directory_(std::move(directory)),
      now_(now),
      leader_seen_at_(now),
      joins_(setup_, directory_, raft) {
  CHECK(directory_.id == raft.incarnation());
  CHECK(directory_.record.home == setup_.address);
  CHECK_NE(setup_.instance_id, 0U);
  part_ = Admission::AtStart(FactsOf({raft}));
}

Output Lifecycle::Step(Instant now, Input input) {
  CHECK_GE(now, now_);
  now_ = now;
  Output out;
  if (has_failed()) return out;
  const View& view = input.view;
  if (HasLeader(view.raft)) leader_seen_at_ = now;
  Effects effects{out, random_, joins_, registration_};
  const Facts facts = FactsOf(view);
  Follow(std::visit([&](auto& event) { return Handle(std::move(event), facts, effects); }, input.event), facts, out);
  if (!is_storing_ && !has_failed()) Advance(view, effects);
  if (!is_storing_ && !has_failed()) ProbePeers(FactsOf(view), out);
  return out;
}

// A newly entered state is stepped at once, unless a pending write has made the facts outdated.
void Lifecycle::Advance(const View& view, Effects& effects) {
  CHECK(directory_.id == view.raft.incarnation());
  joins_.Observe(FactsOf(view));
  if (const auto original = FindOriginal(FactsOf(view), state() == StateName::kServing, state() == StateName::kMoved))
    return Follow(Failure{ExitReason::kCopy, *original}, FactsOf(view), effects.out);
  for (bool stays = false; !stays && !is_storing_ && !has_failed();) {
    if (has_begun_ && state() == StateName::kUndecided) leader_seen_at_ = now_;
    const Facts facts = FactsOf(view);
    auto* joiner = std::get_if<Joiner>(&part_);
    Next next = joiner != nullptr ? joiner->Step(facts, effects) : std::get<Admission>(part_).Step(facts, effects);
    const bool needs_state = setup_.HasCorruptState() || view.raft.quarantined();
    if (auto* wait = std::get_if<Wait>(&next); wait != nullptr && needs_state && !effects.out.store)
      next = WatchStateRepair(facts, *wait);
    stays = std::holds_alternative<Wait>(next);
    if (stays) wait_ = std::get<Wait>(next);
    Follow(std::move(next), facts, effects.out);
  }
}

void Lifecycle::Follow(Next next, const Facts& facts, Output& out) {
  if (const auto* undecided = std::get_if<ToUndecided>(&next)) part_ = Admission(Undecided{*undecided});
  if (const auto* imported = std::get_if<ToImported>(&next)) part_ = Admission(Imported(facts, *imported));
  if (std::holds_alternative<ToMoved>(next)) part_ = Admission(Moved(facts));
  if (const auto* joining = std::get_if<ToJoining>(&next)) part_ = Joiner(Joining(facts, *joining));
  if (const auto* registering = std::get_if<ToRegistering>(&next)) {
    out.notes.push_back({Note::Kind::kAwaitsLeader});
    part_ = Joiner(Registering(facts, *registering));
  }
  if (std::holds_alternative<ToServing>(next)) part_ = Joiner(Serving());
  if (auto* failure = std::get_if<Failure>(&next)) {
    out.exit = std::move(*failure);
    part_ = Failed();
  }
  if (out.store) {
    CHECK(!is_storing_);
    CHECK(out.store->record.home == setup_.address);
    is_storing_ = true;
    directory_ = *out.store;
  }
  if (out.store || out.exit) wait_ = {};
}

void Lifecycle::ProbePeers(const Facts& facts, Output& out) {
  const Search search = SearchOf(facts);
  for (Endpoint& address : prober_.StartDueProbes(now_, ProbeTargetsOf(facts, search), !search.is_steady)) {
    const std::optional<NodeId> expected = prober_.Find(address)->expected;
    out.probes.emplace_back(std::move(address), ProbeRequest{ProfileOf(facts, OwnStatusOf(facts)), expected});
  }
}

// --- events

Next Lifecycle::Handle(const Begin&, const Facts&, Effects&) {
  CHECK(!has_begun_);
  has_begun_ = true;
  // The node probes its own address, because a cloned machine may have the host name of its original.
  prober_.AddHint(setup_.address);
  return Wait();
}

Next Lifecycle::Handle(const DirectoryStored&, const Facts&, Effects&) {
  CHECK(is_storing_);
  is_storing_ = false;
  return Wait();
}

Next Lifecycle::Handle(const Bootstrapped&, const Facts& facts, Effects&) {
  return std::get<Admission>(part_).OnBootstrapped(facts);
}

Next Lifecycle::Handle(const StateInstalled&, const Facts&, Effects&) const {
  if (setup_.HasCorruptState()) return Failure{ExitReason::kReopen};
  return Wait();
}

Next Lifecycle::Handle(ProbeEnded ended, const Facts& facts, Effects& effects) {
  OnProbeEnded(std::move(ended), facts, SearchOf(facts), prober_, effects.out);
  return Wait();
}

Next Lifecycle::Handle(const ProbeReceived& received, const Facts& facts, Effects& effects) {
  OnProbeReceived(received.question, facts, SearchOf(facts), prober_, effects.out);
  return Wait();
}

Next Lifecycle::Handle(const Contacted& contacted, const Facts&, Effects&) {
  prober_.AddHint(contacted.address, true);
  return Wait();
}

Next Lifecycle::Handle(const Displaced& displaced, const Facts&, Effects&) const {
  const auto* joiner = std::get_if<Joiner>(&part_);
  return joiner != nullptr ? joiner->OnDisplaced(displaced) : Wait();
}

Next Lifecycle::Handle(const JoinEnded& ended, const Facts& facts, Effects& effects) {
  const std::optional<Endpoint> asked = joins_.OnEnded(facts, ended);
  if (!asked) return Wait();
  if (ended.result == JoinEnded::Result::kRemoved && state() != StateName::kServing) {
    if (joins_.may_undo_removal()) return ToJoining{.was_removed = true};
    return Failure{ExitReason::kRemoved};
  }
  auto* joiner = std::get_if<Joiner>(&part_);
  return joiner != nullptr ? joiner->OnJoinEnded(facts, *asked, ended, effects.out)
                           : admission()->OnJoinEnded(facts, ended);
}

Next Lifecycle::Handle(const RegistrationEnded& ended, const Facts& facts, Effects& effects) {
  const Registration call = std::exchange(registration_, Registration::kNone);
  CHECK(call != Registration::kNone);
  auto* joiner = std::get_if<Joiner>(&part_);
  return joiner != nullptr ? joiner->OnRegistrationEnded(facts, call, ended, effects) : Wait();
}

Next Lifecycle::Handle(ArchiveRead read, const Facts& facts, Effects&) {
  auto* current = std::get_if<Admission>(&part_);
  return current != nullptr ? current->OnArchiveRead(facts, std::move(read)) : Wait();
}

Next Lifecycle::Handle(const Confirmed&, const Facts& facts, Effects& effects) const {
  CHECK(wait_.is_confirmable());
  if (state() == StateName::kMoved) return Moved::TakeFormerId(facts, effects.out);
  return std::get<Joiner>(part_).OnForkConfirmed(facts, wait_.peer, effects);
}

// --- queries

Facts Lifecycle::FactsOf(const View& view) const {
  return {now_, setup_, directory_, view, view.raft, prober_, has_begun_, now_ >= leader_seen_at_ + setup_.grace};
}

Search Lifecycle::SearchOf(const Facts& facts) const {
  if (admission() != nullptr) return admission()->search();
  return {.is_steady = std::get<Joiner>(part_).IsSteady(facts, joins_)};
}

OwnStatus Lifecycle::OwnStatusOf(const Facts& facts) const {
  if (is_storing_ || has_failed()) return {MemberStatus::kOutside};
  if (const auto own = admission() != nullptr ? admission()->own_status() : std::nullopt) return *own;
  return {facts.IsMember() && !facts.HasMoved() ? MemberStatus::kMember : MemberStatus::kOutside};
}

ProbeResponse Lifecycle::AnswerTo(const ProbeRequest& question, const View& view) const {
  const Facts facts = FactsOf(view);
  return AnswerProbe(question.asker, facts, OwnStatusOf(facts));
}

StateName Lifecycle::state() const {
  if (const auto* joiner = std::get_if<Joiner>(&part_)) return joiner->name();
  return has_failed() ? StateName::kFailed : admission()->name();
}

bool Lifecycle::SeeksCluster(const Raft& raft) const {
  return !classifier(raft).cluster() || (admission() != nullptr && admission()->IsSeekingSurvivor());
}

bool Lifecycle::IgnoresRaftMessages(const Raft& raft) const {
  return is_storing_ || has_failed() || SeeksCluster(raft) ||
         (admission() != nullptr && admission()->IgnoresRaftMessages(directory_));
}

// The client port stays open until a failed process has stopped, so the only voter would serve the data that it
// refuses.
bool Lifecycle::Abstains() const { return has_failed() || (admission() != nullptr && admission()->Abstains()); }

// A directory that has moved has a new id too, but has kept its data.
bool Lifecycle::ReplacesLostDirectory(const Raft& raft) const {
  const bool began_empty = StartedEmpty(directory_.id) && directory_.record.former == Incarnation();
  return began_empty && raft.membership().IsVoter(setup_.node) && !raft.CountsDisk(setup_.node, directory_.id);
}

}  // namespace metasrv::lifecycle
