#include "report/member.h"

namespace metasrv::report {
namespace {

NodeSet NodeSetOf(const google::protobuf::RepeatedField<std::uint64_t>& numbers) {
  NodeSet ids;
  for (const std::uint64_t number : numbers) ids = With(std::move(ids), NodeId(number));
  return ids;
}

}  // namespace

Abilities AbilitiesOf(const pb::MemberReport& report) {
  using Read = Condition::Read;
  const Read failure = report.read() == pb::READ_UNKNOWN ? Read::kUnknown : Read::kFailed;
  return Assess({.contact = Condition::Contact::kReported,
                 .is_member = report.membership() == pb::MEMBERSHIP_MEMBER,
                 .is_starting = report.starting(),
                 .is_stopping = report.stop() != pb::STOP_NONE,
                 .is_installing = report.installing(),
                 .is_quarantined = report.quarantined(),
                 .has_hanging_write = report.write_hangs(),
                 .has_lost_files = !report.file_error().empty(),
                 .space = static_cast<SpaceLevel>(report.space()),
                 .disk = static_cast<DiskLevel>(report.disk()),
                 .read = report.read() == pb::READ_SERVED ? Read::kServed : failure});
}

Abilities AbilitiesOf(const pb::Member& member) {
  return member.has_report() ? AbilitiesOf(member.report()) : Assess({.contact = Condition::Contact::kSilent});
}

Membership MembershipOf(const pb::MemberReport& report) {
  Membership membership{.configs = {}, .nodes = NodeSetOf(report.voters())};
  for (const pb::VoterSet& voters : report.joint_voters()) membership.configs.push_back(NodeSetOf(voters.ids()));
  if (membership.configs.empty()) membership.configs.push_back(membership.nodes);
  membership.identity.cluster = ClusterId(report.cluster());
  return membership;
}

}  // namespace metasrv::report
