#include "ctl/online/members/plans.h"

#include <absl/strings/str_join.h>

#include <set>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/parse.h"
#include "common/remedy.h"
#include "common/remedy_action.h"
#include "common/result.h"
#include "report/decisions.h"

namespace metasrv::ctl {
namespace {

std::string NodeName(std::uint64_t id) { return "node " + std::to_string(id); }

std::string IdList(const auto& ids) { return ids.empty() ? "none" : absl::StrJoin(ids, ", "); }

// Refuses while some members still run upstream. A converted node never receives messages from an upstream leader, so
// the quorum only seems to be lost.
std::expected<void, std::string> RefuseHalfMigrated(const Overview& overview) {
  std::vector<std::uint64_t> ids;
  for (const pb::Member& member : overview.members) {
    if (member.runs_upstream()) ids.push_back(member.id());
  }
  if (ids.empty()) return {};
  return std::unexpected(WithAdvice("the cluster is half migrated: upstream still runs on " +
                                        std::string(ids.size() == 1 ? "node " : "nodes ") + IdList(ids) +
                                        ", and may be serving clients",
                                    {Remedy::Action::kFinishMigration}, {}));
}

}  // namespace

std::expected<std::uint64_t, std::string> IdOfMember(const Overview& overview, const std::string& name) {
  if (const auto id = ParseNumber(name)) {
    if (overview.Find(*id) != nullptr) return *id;
    std::vector<std::uint64_t> ids;
    for (const pb::Member& member : overview.members) ids.push_back(member.id());
    return std::unexpected(NodeName(*id) + " is not a member; the members are " + IdList(ids));
  }
  std::vector<std::uint64_t> matches;
  std::vector<std::string> members;
  for (const pb::Member& member : overview.members) {
    const Endpoint address = SplitHostPort(member.address()).value_or(Endpoint());
    if (address == Endpoint{name, address.port} || address == SplitHostPort(name)) matches.push_back(member.id());
    members.push_back(std::to_string(member.id()) + " at " + member.address());
  }
  if (matches.size() == 1) return matches.front();
  return std::unexpected(name + " is the host of " + (matches.empty() ? "no member" : "several members") +
                         "; name one of " + IdList(members));
}

std::expected<RemovalPlan, std::string> PlanRemoval(const Overview& overview, std::uint64_t id) {
  const pb::Member* const member = overview.Find(id);
  if (!overview.leader) {
    RETURN_IF_ERROR(RefuseHalfMigrated(overview));
    return std::unexpected(
        "the cluster has no leader, and a removal needs a quorum. Start the voters that are down; if a "
        "majority is lost for good, see `databend-metactl member force-quorum --help`");
  }
  std::set<std::uint64_t> voters;
  for (const NodeId voter : Without(overview.membership.Voters(), NodeId(id))) voters.insert(voter.value());
  if (voters.empty()) return std::unexpected(NodeName(id) + " is the only voter; add another one first");
  std::vector<std::uint64_t> ready;
  for (const pb::Member& other : overview.members) {
    if (voters.contains(other.id()) && other.has_report() && WhyNotReady(other).empty()) ready.push_back(other.id());
  }
  if (2 * ready.size() <= voters.size()) {
    return std::unexpected("without " + NodeName(id) + " the cluster would lose its quorum: of the voters " +
                           IdList(voters) + ", those that are ready are " + IdList(ready) +
                           ". Repair or remove the others first");
  }
  RemovalPlan plan{overview.leader == id ? std::optional(ready.front()) : std::nullopt, "Plan: "};
  if (plan.next_leader) plan.text += "transfer the leadership to " + NodeName(*plan.next_leader) + ", then ";
  plan.text += "remove " + NodeName(id) + " at " + member->address() + ".\nVoters afterwards: " + IdList(voters) +
               ". Further failures that they tolerate: " + std::to_string(ready.size() - voters.size() / 2 - 1) + ".";
  return plan;
}

std::expected<std::string, std::string> PlanForcedQuorum(const Overview& overview, std::uint64_t id) {
  const pb::Member* const survivor = overview.Find(id);
  if (overview.leader)
    return std::unexpected("the cluster has a leader, so use `databend-metactl member remove` instead");
  RETURN_IF_ERROR(RefuseHalfMigrated(overview));
  if (!survivor->has_report()) return std::unexpected(NodeName(id) + " does not answer: " + survivor->silence());
  if (survivor->report().quorum_lost_in_ms() > 0) {
    const std::uint64_t seconds = (survivor->report().quorum_lost_in_ms() + 999) / 1000;
    return std::unexpected(NodeName(id) + " had a leader a moment ago, or has just started, so an election may still " +
                           "succeed: wait " + std::to_string(seconds) + " s, and repeat the command");
  }
  std::vector<std::uint64_t> others;
  std::string later_logs;
  for (const pb::Member& other : overview.members) {
    if (other.id() == id) continue;
    others.push_back(other.id());
    if (std::pair(other.report().term(), other.report().entries()) <=
        std::pair(survivor->report().term(), survivor->report().entries()))
      continue;
    later_logs += "\nWARNING: " + NodeName(other.id()) + " is in term " + std::to_string(other.report().term()) +
                  " with " + std::to_string(other.report().entries()) +
                  " entries, and may have more of the acknowledged writes.";
  }
  return "Plan: make " + NodeName(id) + " the only voter, in term " + std::to_string(survivor->report().term()) +
         " with " + std::to_string(survivor->report().entries()) + " entries, and remove the members " +
         IdList(others) +
         ".\nAcknowledged writes that it lacks are lost. Move df_meta away on the others before they run again, "
         "or they may elect a leader of their own (split brain)." +
         later_logs;
}

std::optional<std::string> WhyNotStop(const Overview& overview, std::uint64_t id) {
  if (overview.membership.nodes.empty())
    return NodeName(overview.message.self()) + ", which was asked, knows no voters";
  // The rule expects the member to have announced its stop.
  report::Members members = overview.members;
  std::string others;
  for (pb::Member& member : members) {
    if (member.id() == id && member.has_report()) member.mutable_report()->set_stop(pb::STOP_STOPPING);
    if (member.id() != id && overview.membership.IsVoter(NodeId(member.id())) && !WhyNotReady(member).empty())
      others += "\n" + NodeName(member.id()) + " is not ready: " + WhyNotReady(member);
  }
  if (report::DecideStop(NodeId(id), overview.membership, members) == report::StopVerdict::kSafe) return std::nullopt;
  return "the other voters could not accept writes without " + NodeName(id) + ", so do not stop it now" + others;
}

std::string WithRemedy(const pb::Finding& finding) { return finding.text() + " " + finding.remedy(); }

std::optional<std::string> WhyNotReady(const Overview& overview) {
  if (overview.Find(overview.message.self()) == nullptr) {
    return NodeName(overview.message.self()) + " is not a member" +
           (overview.message.findings().empty() ? "" : ". " + WithRemedy(overview.message.findings(0)));
  }
  for (const pb::Member& member : overview.members) {
    if (!member.has_report())
      return NodeName(member.id()) + " at " + member.address() + " does not answer: " + WhyNotReady(member);
    if (!WhyNotReady(member).empty()) return NodeName(member.id()) + " is not ready: " + WhyNotReady(member);
  }
  return std::nullopt;
}

}  // namespace metasrv::ctl
