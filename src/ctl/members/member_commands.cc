#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/admin_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/members/commands.h"
#include "ctl/members/plans.h"
#include "ctl/terminal/confirm.h"
#include "ctl/top/layout.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kLookInterval = Duration::Millis(200);
constexpr Duration kTransferTimeout = Duration::Seconds(30);

const char* RoleOf(const Member& member, const Overview& overview) {
  return overview.leader == member.id ? "leader" : overview.voters.contains(member.id) ? "follower" : "learner";
}

// "ok", or the codes of the member's findings.
std::string HealthOf(const Member& member, const Overview& overview) {
  std::vector<std::string> codes;
  for (const ClusterFinding& finding : overview.findings) {
    if (finding.node == member.id && std::ranges::count(codes, finding.code) == 0) codes.push_back(finding.code);
  }
  if (!codes.empty()) return absl::StrJoin(codes, ",");
  return !member.answers ? "no_answer" : member.why_not_ready.empty() ? "ok" : "not_ready";
}

// The entries of the longest log that the member has not applied.
std::optional<std::uint64_t> LagOf(const Member& member, const Overview& overview) {
  if (!member.answers) return std::nullopt;
  const std::uint64_t end = std::ranges::max(overview.members, {}, &Member::entries).entries;
  return end - std::min(end, member.applied);
}

std::string MembersJson(const Overview& overview) {
  using Json = nlohmann::ordered_json;
  Json members = Json::array();
  for (const Member& member : overview.members) {
    const auto lag = LagOf(member, overview);
    members.push_back({{"id", member.id},
                       {"address", member.raft_address},
                       {"role", RoleOf(member, overview)},
                       {"health", HealthOf(member, overview)},
                       {"lag", lag ? Json(*lag) : Json()},
                       {"version", member.answers ? Json(member.version) : Json()}});
  }
  return members.dump();
}

void PrintMembers(const Overview& overview, std::ostream& out) {
  top::Table table{{{"ID", "ADDRESS", "ROLE", "HEALTH", "LAG", "VERSION"}}, {true, false, false, false, true, false}};
  for (const Member& member : overview.members) {
    const auto lag = LagOf(member, overview);
    table.rows.push_back({std::to_string(member.id), EscapeControls(member.raft_address, LineFeeds::kEscaped),
                          RoleOf(member, overview), HealthOf(member, overview), lag ? std::to_string(*lag) : "-",
                          member.answers ? member.version : "-"});
  }
  for (const std::string& line : top::LayOut({{}, {table}}, std::nullopt)) {
    if (!line.empty()) PrintOneLine(out, line);
  }
}

CommandResult TransferLeadership(const Overview& before, std::uint64_t to, const Backends& backends,
                                 const Terminal& terminal) {
  ASSIGN_OR_RETURN(const std::string leader, AdminAddressOfLeader(before));
  RETURN_IF_ERROR(client::AdminClient().Get(leader, "/v1/ctrl/trigger_transfer_leader?to=" + std::to_string(to)));
  for (const Instant end = terminal.clock.Now() + kTransferTimeout; terminal.clock.Now() < end;
       backends.sleep(kLookInterval)) {
    ASSIGN_OR_RETURN(const Overview now, ReadOverview({.admin = leader}));
    if (now.leader && now.leader != before.leader) return {};
  }
  return std::unexpected("node " + std::to_string(to) +
                         " has not become the leader, and no member was removed; try again");
}

// A member may learn of its removal before the answer, and then cannot pass that on.
std::expected<std::string, std::string> WhereToRemove(const Overview& overview, std::uint64_t id,
                                                      std::uint64_t leader) {
  return id == overview.self ? AdminAddressOf(*overview.Find(leader), overview) : overview.admin_address;
}

// Empty: every node of `via` is a member of a ready cluster. Sets `members` then.
std::string WhatToWaitFor(const Via& via, std::size_t& members) {
  const std::vector<std::string> addresses =
      absl::StrSplit(via.admin.empty() ? via.grpc : via.admin, absl::ByAnyChar(", "), absl::SkipEmpty());
  std::set<std::string> clusters;
  for (const std::string& address : addresses) {
    const auto overview = ReadOverview(via.admin.empty() ? Via{.grpc = address} : Via{.admin = address});
    if (!overview) return address + ": " + overview.error();
    if (const auto reason = WhyNotReady(*overview)) return *reason;
    if (!overview->cluster_id.empty()) clusters.insert(overview->cluster_id);
    members = overview->members.size();
  }
  return addresses.empty()     ? "there is no endpoint"
         : clusters.size() > 1 ? "the endpoints belong to different clusters"
                               : "";
}

}  // namespace

CommandResult Execute(const ListMembersCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(command.via));
  command.json ? void(terminal.out << MembersJson(overview) << '\n') : PrintMembers(overview, terminal.out);
  terminal.out.flush();
  for (const ClusterFinding& finding : overview.findings)
    PrintOneLine(terminal.err, finding.severity + ": " + finding.text);
  return {};
}

CommandResult Execute(const RemoveMemberCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(command.via));
  NameCluster(overview, terminal);
  ASSIGN_OR_RETURN(const RemovalPlan plan, PlanRemoval(overview, command.id));
  RETURN_IF_ERROR(Confirm(plan.text, command.yes, terminal));
  ASSIGN_OR_RETURN(const std::string address,
                   WhereToRemove(overview, command.id, plan.next_leader.value_or(*overview.leader)));
  if (plan.next_leader) RETURN_IF_ERROR(TransferLeadership(overview, *plan.next_leader, backends, terminal));
  const std::string id = std::to_string(command.id);
  const auto removed = client::AdminClient().Get(address, "/v1/ctrl/remove_member?id=" + id);
  if (!removed && removed.error().contains("404"))
    return std::unexpected("that node runs an earlier release: upgrade it, or use `databend-meta --leave-id`");
  RETURN_IF_ERROR(removed);
  terminal.out << "Removed node " << id << ". Stop it, and take it out of the endpoints of contexts and query nodes.\n";
  return {};
}

CommandResult Execute(const ForceQuorumCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(command.via));
  NameCluster(overview, terminal);
  PrintMembers(overview, terminal.err);
  ASSIGN_OR_RETURN(const std::string plan, PlanForcedQuorum(overview, command.id));
  ASSIGN_OR_RETURN(const std::string address, AdminAddressOf(*overview.Find(command.id), overview));
  RETURN_IF_ERROR(Confirm(plan, command.yes, terminal));
  const std::string id = std::to_string(command.id);
  const auto forced = client::AdminClient().Get(
      address, "/v1/ctrl/force_single_voter?id=" + id + (command.discard_archived ? "&discard_archived=true" : ""));
  if (!forced)
    return std::unexpected(forced.error() +
                           (forced.error().contains("discard_archived") ? " (--discard-archived)" : ""));
  terminal.out << "Node " << id << " is the only voter. Empty the others' data directories, and let them join.\n";
  return {};
}

CommandResult Execute(const WaitReadyCommand& command, const Backends& backends, const Terminal& terminal) {
  const auto timeout = ParseDuration(command.timeout);
  if (!timeout) return std::unexpected("--timeout: " + timeout.error());
  std::size_t members = 0;
  std::string told;
  for (const Instant end = terminal.clock.Now() + *timeout;; backends.sleep(kLookInterval)) {
    const std::string reason = WhatToWaitFor(command.via, members);
    if (reason.empty()) break;
    if (terminal.clock.Now() >= end) return std::unexpected("not ready after " + command.timeout + ": " + reason);
    if (std::exchange(told, reason) != reason) PrintOneLine(terminal.err, "waiting: " + reason);
  }
  terminal.out << "Ready: " << members << (members == 1 ? " member\n" : " members\n");
  return {};
}

}  // namespace metasrv::ctl
