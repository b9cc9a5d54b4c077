#include "lifecycle/admission/admission.h"

#include "common/check.h"

namespace metasrv::lifecycle {

Next Undecided::Step(const Facts& facts, Effects& effects) const {
  if (!facts.has_begun) return Wait();
  if (how.must_seek_survivor) return ToImported{facts.now + facts.setup.bootstrap_delay};
  if (facts.HasMoved()) {
    effects.out.notes.push_back({Note::Kind::kMoved, facts.RecordedAddress()});
    return ToMoved();
  }
  if (effects.joins.IsNeeded(facts)) return ToJoining();
  effects.out.notes.push_back({Note::Kind::kSkipsJoin});
  return ToRegistering{.must_write = how.must_register};
}

Admission Admission::AtStart(const Facts& facts) {
  const io::Repair& repair = facts.setup.repair;
  if (repair.corruption == io::Corruption::kLog) return Admission(Corrupt(facts));
  if (!repair.verdict.empty() && facts.raft.log().last()) return Admission(Diverged(facts));
  if (facts.IsUnrecordedImport()) return Admission(Undecided{{.must_seek_survivor = true}});
  if (facts.IsBootstrapCandidate()) return Admission(Empty(facts, facts.now + facts.setup.bootstrap_delay));
  return Admission(Undecided());
}

Next Admission::Step(const Facts& facts, Effects& effects) {
  Next next = std::visit([&](auto& state) { return state.Step(facts, effects); }, state_);
  if (effects.out.bootstrap) state_ = Bootstrapping();
  if (effects.out.fork) state_ = Forking();
  return next;
}

Next Admission::OnBootstrapped(const Facts& facts) {
  CHECK(name() == StateName::kBootstrapping);
  if (facts.raft.log().last()) return ToUndecided{.must_register = true};
  // Raft ignores the bootstrap when the disk has just become full or stalled.
  state_ = Empty(facts, facts.now);
  return Wait();
}

Next Admission::OnArchiveRead(const Facts& facts, ArchiveRead read) {
  auto* empty = std::get_if<Empty>(&state_);
  return empty != nullptr ? empty->OnArchiveRead(facts, std::move(read)) : Wait();
}

Next Admission::OnJoinEnded(const Facts& facts, const JoinEnded& ended) const {
  const auto* moved = std::get_if<Moved>(&state_);
  return moved != nullptr ? moved->OnJoinEnded(facts, ended) : Wait();
}

StateName Admission::name() const {
  return std::visit([]<class Current>(const Current&) { return Current::kName; }, state_);
}

Search Admission::search() const {
  if (const auto* empty = std::get_if<Empty>(&state_)) return {.addresses = empty->archived_voters()};
  // The former address is named explicitly, because a snapshot may remove it from the node table.
  if (const auto* moved = std::get_if<Moved>(&state_)) return {.addresses = {moved->from()}};
  return {.seeks_refill = name() == StateName::kCorrupt};
}

std::optional<OwnStatus> Admission::own_status() const {
  if (const auto* moved = std::get_if<Moved>(&state_))
    return OwnStatus{MemberStatus::kMoved, moved->collects_pledges()};
  return name() == StateName::kForking ? std::optional(OwnStatus{MemberStatus::kOutside}) : std::nullopt;
}

bool Admission::IgnoresRaftMessages(const Directory& directory) const {
  if (const auto* moved = std::get_if<Moved>(&state_)) return !moved->accepts_messages();
  const StateName state = name();
  if (state == StateName::kUndecided || state == StateName::kDiverged) return directory.HasNewId();
  return state != StateName::kForking;
}

bool Admission::IsSeekingSurvivor() const {
  const auto* undecided = std::get_if<Undecided>(&state_);
  return undecided != nullptr ? undecided->how.must_seek_survivor : name() == StateName::kImported;
}

}  // namespace metasrv::lifecycle
