#include "consensus/abilities.h"

namespace metasrv {

Abilities Assess(const Condition& condition) {
  using enum Limitation;
  using enum Ability::Answer;
  Abilities abilities;
  const auto rule = [&](Limitation cause, bool holds, Ability::Answer acknowledges, Ability::Answer reads,
                        Ability::Answer leads) {
    if (!holds) return;
    abilities.limitations |= 1U << std::to_underlying(cause);
    if (abilities.acknowledges.yes() && acknowledges != kYes) abilities.acknowledges = {acknowledges, cause};
    if (abilities.reads.yes() && reads != kYes) abilities.reads = {reads, cause};
    if (abilities.leads.yes()) abilities.leads = {leads, cause};
  };
  rule(kSilent, condition.contact == Condition::Contact::kSilent, kUnknown, kUnknown, kUnknown);
  if (condition.contact != Condition::Contact::kReported) return abilities;
  rule(kNotMember, !condition.is_member, kNo, kNo, kNo);
  rule(kDiskFull, condition.space == SpaceLevel::kCritical, kNo, kYes, kNo);
  rule(kDiskStalled, condition.disk == DiskLevel::kStalled, kNo, kYes, kNo);
  rule(kInstalling, condition.is_installing, kNo, kNo, kNo);
  // The member's reads do not reveal a hanging write while the cluster is idle, or while snapshots keep its state
  // current.
  rule(kWriteHangs, condition.has_hanging_write && condition.disk != DiskLevel::kStalled, kUnknown, kYes, kNo);
  // A member that has lost files still acknowledges entries, but a restart may lose them.
  rule(kFilesLost, condition.has_lost_files, kUnknown, kYes, kNo);
  rule(kQuarantined, condition.is_quarantined, kYes, kNo, kNo);
  rule(kStarting, condition.is_starting, kYes, kNo, kNo);
  // A member that lags fails its reads, because a read waits for every earlier commit.
  rule(kReadFailed, condition.read == Condition::Read::kFailed, kYes, kNo, kNo);
  rule(kDeclines, condition.declines_to_lead, kYes, kYes, kNo);
  rule(kNotProbed, condition.read == Condition::Read::kUnknown, kYes, kUnknown, kUnknown);
  rule(kLowSpace, condition.space == SpaceLevel::kLow, kYes, kYes, kNo);
  rule(kStopping, condition.is_stopping, kYes, kYes, kNo);
  rule(kDiskSlow, condition.disk == DiskLevel::kSlow, kYes, kYes, kNo);
  return abilities;
}

}  // namespace metasrv
