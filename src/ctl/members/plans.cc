#include "ctl/members/plans.h"

#include <absl/strings/str_join.h>

#include <tuple>
#include <vector>

#include "common/ids.h"
#include "common/parse.h"
#include "common/remedy.h"
#include "common/remedy_action.h"
#include "common/result.h"

namespace metasrv::ctl {
namespace {

std::string NodeName(std::uint64_t id) { return "node " + std::to_string(id); }

std::string IdList(const auto& ids) { return ids.empty() ? "none" : absl::StrJoin(ids, ", "); }

std::expected<const Member*, std::string> FindMember(const Overview& overview, std::uint64_t id) {
  if (const Member* const member = overview.Find(id)) return member;
  std::vector<std::uint64_t> ids;
  for (const Member& member : overview.members) ids.push_back(member.id);
  return std::unexpected(NodeName(id) + " is not a member; the members are " + IdList(ids));
}

// Refuses while some members still run upstream. A converted node never receives messages from an upstream leader, so
// the quorum only seems to be lost.
std::expected<void, std::string> RefuseHalfMigrated(const Overview& overview) {
  std::vector<std::uint64_t> ids;
  for (const Member& member : overview.members) {
    if (member.runs_upstream) ids.push_back(member.id);
  }
  if (ids.empty()) return {};
  return std::unexpected(WithAdvice("the cluster is half migrated: upstream still runs on " +
                                        std::string(ids.size() == 1 ? "node " : "nodes ") + IdList(ids) +
                                        ", and may be serving clients",
                                    {Remedy::Action::kFinishMigration}, {}));
}

}  // namespace

std::expected<std::uint64_t, std::string> IdOfMember(const Overview& overview, const std::string& name) {
  if (const auto id = ParseNumber(name)) return *id;
  std::vector<std::uint64_t> matches;
  std::vector<std::string> members;
  for (const Member& member : overview.members) {
    const Endpoint address = SplitHostPort(member.raft_address).value_or(Endpoint());
    if (address == Endpoint{name, address.port} || address == SplitHostPort(name)) matches.push_back(member.id);
    members.push_back(std::to_string(member.id) + " at " + member.raft_address);
  }
  if (matches.size() == 1) return matches.front();
  return std::unexpected(name + " is the host of " + (matches.empty() ? "no member" : "several members") +
                         "; name one of " + IdList(members));
}

std::expected<RemovalPlan, std::string> PlanRemoval(const Overview& overview, std::uint64_t id) {
  ASSIGN_OR_RETURN(const Member* const member, FindMember(overview, id));
  if (!overview.leader) {
    RETURN_IF_ERROR(RefuseHalfMigrated(overview));
    return std::unexpected(
        "the cluster has no leader, and a removal needs a quorum. Start the voters that are down; if a "
        "majority is lost for good, see `databend-metactl member force-quorum --help`");
  }
  std::set<std::uint64_t> voters = overview.voters;
  voters.erase(id);
  if (voters.empty()) return std::unexpected(NodeName(id) + " is the only voter; add another one first");
  std::vector<std::uint64_t> ready;
  for (const Member& other : overview.members) {
    if (voters.contains(other.id) && other.answers && other.why_not_ready.empty()) ready.push_back(other.id);
  }
  if (2 * ready.size() <= voters.size()) {
    return std::unexpected("without " + NodeName(id) + " the cluster would lose its quorum: of the voters " +
                           IdList(voters) + ", those that are ready are " + IdList(ready) +
                           ". Repair or remove the others first");
  }
  RemovalPlan plan{overview.leader == id ? std::optional(ready.front()) : std::nullopt, "Plan: "};
  if (plan.next_leader) plan.text += "transfer the leadership to " + NodeName(*plan.next_leader) + ", then ";
  plan.text += "remove " + NodeName(id) + " at " + member->raft_address + ".\nVoters afterwards: " + IdList(voters) +
               ". Further failures that they tolerate: " + std::to_string(ready.size() - voters.size() / 2 - 1) + ".";
  return plan;
}

std::expected<std::string, std::string> PlanForcedQuorum(const Overview& overview, std::uint64_t id) {
  ASSIGN_OR_RETURN(const Member* const survivor, FindMember(overview, id));
  if (overview.leader)
    return std::unexpected("the cluster has a leader, so use `databend-metactl member remove` instead");
  RETURN_IF_ERROR(RefuseHalfMigrated(overview));
  if (!survivor->answers) return std::unexpected(NodeName(id) + " does not answer: " + survivor->why_not_ready);
  if (survivor->quorum_lost_in > Duration()) {
    const std::int64_t seconds = (survivor->quorum_lost_in.millis() + 999) / 1000;
    return std::unexpected(NodeName(id) + " had a leader a moment ago, or has just started, so an election may still " +
                           "succeed: wait " + std::to_string(seconds) + " s, and repeat the command");
  }
  std::vector<std::uint64_t> others;
  std::string later_logs;
  for (const Member& other : overview.members) {
    if (other.id == id) continue;
    others.push_back(other.id);
    if (std::tie(other.term, other.entries) <= std::tie(survivor->term, survivor->entries)) continue;
    later_logs += "\nWARNING: " + NodeName(other.id) + " is in term " + std::to_string(other.term) + " with " +
                  std::to_string(other.entries) + " entries, and may have more of the acknowledged writes.";
  }
  return "Plan: make " + NodeName(id) + " the only voter, in term " + std::to_string(survivor->term) + " with " +
         std::to_string(survivor->entries) + " entries, and remove the members " + IdList(others) +
         ".\nAcknowledged writes that it lacks are lost. Move df_meta away on the others before they run again, "
         "or they may elect a leader of their own (split brain)." +
         later_logs;
}

std::optional<std::string> WhyNotReady(const Overview& overview) {
  if (overview.Find(overview.self) == nullptr) {
    return NodeName(overview.self) + " is not a member" +
           (overview.findings.empty() ? "" : ". " + overview.findings.front().text);
  }
  for (const Member& member : overview.members) {
    if (!member.answers)
      return NodeName(member.id) + " at " + member.raft_address + " does not answer: " + member.why_not_ready;
    if (!member.why_not_ready.empty()) return NodeName(member.id) + " is not ready: " + member.why_not_ready;
  }
  return std::nullopt;
}

}  // namespace metasrv::ctl
