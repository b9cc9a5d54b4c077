#include <absl/strings/str_join.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/admin_client.h"
#include "common/escape.h"
#include "common/refusals.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/backup/commands.h"
#include "ctl/cluster/probe.h"
#include "ctl/cluster/transfer.h"
#include "ctl/members/commands.h"
#include "ctl/members/plans.h"
#include "ctl/terminal/confirm.h"
#include "ctl/top/layout.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kMemberPollInterval = Duration::Millis(200);

const char* RoleOf(const Member& member, const Overview& overview) {
  return overview.leader == member.id ? "leader" : overview.voters.contains(member.id) ? "follower" : "learner";
}

// Returns the HEALTH column: "ok", "upstream", "no_answer", "not_ready", or the codes of the member's findings.
std::string HealthOf(const Member& member, const Overview& overview) {
  if (member.runs_upstream) return "upstream";
  std::vector<std::string> codes;
  for (const ClusterFinding& finding : overview.findings) {
    if (finding.node == member.id && std::ranges::count(codes, finding.code) == 0) codes.push_back(finding.code);
  }
  if (!codes.empty()) return absl::StrJoin(codes, ",");
  return !member.answers ? "no_answer" : member.why_not_ready.empty() ? "ok" : "not_ready";
}

// Returns how many entries of the cluster's longest log the member has not applied.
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
  const auto successor = AwaitNewLeader(leader, *before.leader, backends, terminal);
  if (!successor) return std::unexpected("no member was removed: " + successor.error());
  return {};
}

// Returns the admin address that gets the removal request. It is never that of the removed member, which may learn of
// its removal first and then cannot relay the answer.
std::expected<std::string, std::string> AdminAddressForRemoval(const Overview& overview, std::uint64_t id,
                                                               std::uint64_t leader) {
  return id == overview.self ? AdminAddressOf(*overview.Find(leader), overview) : overview.admin_address;
}

// Returns the cluster's overview if all probed nodes are members of one ready cluster. Errors: what is not ready yet.
std::expected<Overview, std::string> ReadyCluster(const std::vector<Probe>& probes) {
  std::expected<Overview, std::string> overview = std::unexpected("there is no endpoint");
  std::set<std::string> clusters;
  for (const Probe& probe : probes) {
    overview = probe.has_answered() ? ReadOverview(probe) : std::unexpected(probe.error);
    if (!overview) return std::unexpected(probe.address.text() + ": " + overview.error());
    if (const auto reason = WhyNotReady(*overview)) return std::unexpected(*reason);
    if (!overview->cluster_id.empty()) clusters.insert(overview->cluster_id);
  }
  if (clusters.size() > 1) return std::unexpected("the endpoints belong to different clusters");
  return overview;
}

std::expected<Overview, std::string> WaitForReadyCluster(const WaitReadyCommand& command, const Backends& backends,
                                                         const Terminal& terminal) {
  const auto timeout = ParseDuration(command.timeout);
  if (!timeout) return std::unexpected("--timeout: " + timeout.error());
  std::string last_reason;
  for (const Instant end = terminal.clock.Now() + *timeout;; backends.sleep(kMemberPollInterval)) {
    const std::vector<Probe> probes = ProbeAll(command.via.endpoints);
    // A rejected login is final only if no node accepts it. Otherwise the rejecting nodes may be about to restart with
    // the same settings as the others.
    const auto rejected = std::ranges::find(probes, Probe::State::kRejected, &Probe::state);
    if (rejected != probes.end() && std::ranges::none_of(probes, &Probe::has_answered))
      return std::unexpected(rejected->address.text() + ": " + rejected->error);
    auto cluster = ReadyCluster(probes);
    if (cluster) return cluster;
    if (terminal.clock.Now() >= end)
      return std::unexpected("not ready after " + command.timeout + ": " + cluster.error());
    if (cluster.error() != last_reason) PrintOneLine(terminal.err, "waiting: " + cluster.error());
    last_reason = cluster.error();
  }
}

}  // namespace

CommandResult Execute(const ListMembersCommand& command, const Probe& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(node));
  if (command.json) {
    terminal.out << MembersJson(overview) << '\n';
  } else {
    PrintMembers(overview, terminal.out);
  }
  terminal.out.flush();
  for (const ClusterFinding& finding : overview.findings)
    PrintOneLine(terminal.err, finding.severity + ": " + finding.text);
  return {};
}

CommandResult Execute(const RemoveMemberCommand& command, const Probe& node, const Backends& backends,
                      const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(node));
  PrintTargetCluster(node, overview.admin_address, terminal);
  ASSIGN_OR_RETURN(const std::uint64_t member, IdOfMember(overview, command.member));
  ASSIGN_OR_RETURN(const RemovalPlan plan, PlanRemoval(overview, member));
  RETURN_IF_ERROR(Confirm(plan.text, command.yes, terminal));
  ASSIGN_OR_RETURN(const std::string address,
                   AdminAddressForRemoval(overview, member, plan.next_leader.value_or(*overview.leader)));
  if (plan.next_leader) RETURN_IF_ERROR(TransferLeadership(overview, *plan.next_leader, backends, terminal));
  const std::string id = std::to_string(member);
  ASSIGN_OR_RETURN(const auto answer, client::AdminClient().Fetch(address, "/v1/ctrl/remove_member?id=" + id));
  if (answer.status != 200) return std::unexpected(client::StatusText(answer));
  terminal.out << "Removed node " << id << ". Stop it, and take it out of the endpoints of contexts and query nodes.\n";
  terminal.err << "`databend-metactl init --remove HOST` updates your files, and says which secrets to rotate.\n";
  return {};
}

CommandResult Execute(const ForceQuorumCommand& command, const Probe& node, const Terminal& terminal) {
  if (node.serves()) {
    return std::unexpected("the cluster has a leader, which node " + std::to_string(*node.id) + " at " +
                           node.address.text() + " hears; a forced quorum would split it. Repair the network, or use " +
                           "`databend-metactl member remove` instead");
  }
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(node));
  PrintTargetCluster(node, overview.admin_address, terminal);
  PrintMembers(overview, terminal.err);
  for (const auto& [id, error] : node.unknown_members) {
    const Member* const member = overview.Find(id);
    if (member == nullptr || member->answers) continue;
    return std::unexpected("node " + std::to_string(id) + " may have a leader: a process runs at its address, but " +
                           "does not tell its status. Give the login and TLS settings, or stop that process.\n" +
                           error);
  }
  ASSIGN_OR_RETURN(const std::uint64_t survivor, IdOfMember(overview, command.member));
  ASSIGN_OR_RETURN(const std::string plan, PlanForcedQuorum(overview, survivor));
  ASSIGN_OR_RETURN(const std::string address, AdminAddressOf(*overview.Find(survivor), overview));
  RETURN_IF_ERROR(Confirm(plan, command.yes, terminal));
  const std::string id = std::to_string(survivor);
  const std::string path =
      "/v1/ctrl/force_single_voter?id=" + id + (command.discard_archived ? "&discard_archived=true" : "");
  ASSIGN_OR_RETURN(const auto answer, client::AdminClient().Fetch(address, path));
  if (answer.status / 100 != 2) {
    const char* const hint = answer.Header(kDiscardsArchivedHeader).empty() ? "" : " (--discard-archived)";
    return std::unexpected(client::StatusText(answer) + hint);
  }
  terminal.out << "Node " << id << " is the only voter. Move df_meta away on the others, and let them join.\n";
  return {};
}

// --restored compares the cluster id, which is part of the replicated state and so proves where that state came from.
// The state hash cannot prove that, because it changes with the first write or expiry.
CommandResult Execute(const WaitReadyCommand& command, const Backends& backends, const Terminal& terminal) {
  std::optional<ClusterId> restored;
  if (command.restored) {
    ASSIGN_OR_RETURN(restored, ReadRestoredCluster(terminal.files, *command.restored));
  }
  ASSIGN_OR_RETURN(const Overview cluster, WaitForReadyCluster(command, backends, terminal));
  if (restored && cluster.cluster_id != std::to_string(restored->value())) {
    return std::unexpected("the nodes do not serve the data in " + *command.restored + ": their cluster id is " +
                           cluster.cluster_id + ", and the restored one is " + std::to_string(restored->value()) +
                           ". Stop them, and put each df_meta into the `raft_dir` that the service uses");
  }
  terminal.out << "Ready: " << cluster.members.size() << (cluster.members.size() == 1 ? " member\n" : " members\n");
  if (restored) terminal.out << "The cluster serves the restored state.\n";
  return {};
}

}  // namespace metasrv::ctl
