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
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/confirm.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/cluster/transfer.h"
#include "ctl/online/members/commands.h"
#include "ctl/online/members/plans.h"
#include "ctl/online/top/layout.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kMemberPollInterval = Duration::Millis(200);

const char* RoleOf(const pb::Member& member, const Overview& overview) {
  return overview.leader == member.id()                     ? "leader"
         : overview.membership.IsVoter(NodeId(member.id())) ? "follower"
                                                            : "learner";
}

// Returns the HEALTH column: "ok", "upstream", "no_answer", "not_ready", or the codes of the member's findings.
std::string HealthOf(const pb::Member& member, const Overview& overview) {
  if (member.runs_upstream()) return "upstream";
  std::vector<std::string> codes;
  for (const pb::Finding& finding : overview.message.findings()) {
    if (finding.has_node() && finding.node() == member.id() && std::ranges::count(codes, finding.code()) == 0)
      codes.push_back(finding.code());
  }
  if (!codes.empty()) return absl::StrJoin(codes, ",");
  return !member.has_report() ? "no_answer" : WhyNotReady(member).empty() ? "ok" : "not_ready";
}

// Returns how many entries of the cluster's longest log the member has not applied.
std::optional<std::uint64_t> LagOf(const pb::Member& member, const Overview& overview) {
  if (!member.has_report()) return std::nullopt;
  std::uint64_t end = 0;
  for (const pb::Member& other : overview.members) end = std::max(end, other.report().entries());
  return end - std::min(end, member.report().applied());
}

std::string MembersJson(const Overview& overview) {
  using Json = nlohmann::ordered_json;
  Json members = Json::array();
  for (const pb::Member& member : overview.members) {
    const auto lag = LagOf(member, overview);
    members.push_back(
        {{"id", member.id()},
         {"address", member.address()},
         {"role", RoleOf(member, overview)},
         {"health", HealthOf(member, overview)},
         {"lag", lag ? Json(*lag) : Json()},
         {"version", member.has_report() ? Json(member.report().version()) : Json()},
         {"state_bytes", member.report().has_state_bytes() ? Json(member.report().state_bytes()) : Json()}});
  }
  return members.dump();
}

void PrintMembers(const Overview& overview, std::ostream& out) {
  top::Table table{{{"ID", "ADDRESS", "ROLE", "HEALTH", "LAG", "VERSION"}}, {true, false, false, false, true, false}};
  for (const pb::Member& member : overview.members) {
    const auto lag = LagOf(member, overview);
    table.rows.push_back({std::to_string(member.id()), EscapeControls(member.address(), LineFeeds::kEscaped),
                          RoleOf(member, overview), HealthOf(member, overview), lag ? std::to_string(*lag) : "-",
                          member.has_report() ? member.report().version() : "-"});
  }
  for (const std::string& line : top::LayOut({{}, {table}}, std::nullopt)) {
    if (!line.empty()) PrintOneLine(out, line);
  }
}

// Returns the cluster's overview if all probed nodes are members of one ready cluster. Errors: what is not ready yet.
std::expected<Overview, std::string> ReadyCluster(const std::vector<Probe>& probes) {
  std::expected<Overview, std::string> overview = std::unexpected("there is no endpoint");
  std::set<std::uint64_t> clusters;
  for (const Probe& probe : probes) {
    overview = probe.has_answered() ? ReadOverview(probe) : std::unexpected(probe.error);
    if (!overview) return std::unexpected(probe.address.text() + ": " + overview.error());
    if (const auto reason = WhyNotReady(*overview)) return std::unexpected(*reason);
    if (overview->message.cluster() != 0) clusters.insert(overview->message.cluster());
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
    std::vector<Probe> probes = ProbeAll(command.via.endpoints);
    for (Probe& probe : probes) probe = ProbeAdminPortOf(probe);
    // A rejected login or token is final only if no node accepts it. Otherwise the rejecting nodes may be about to
    // restart with the same settings as the others.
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
  for (const pb::Finding& finding : overview.message.findings())
    PrintOneLine(terminal.err, report::NameOf(finding.severity()) + ": " + WithRemedy(finding));
  return {};
}

CommandResult Execute(const RemoveMemberCommand& command, const Probe& node, const Backends& backends,
                      const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(node));
  PrintTargetCluster(node, overview.admin_address, terminal);
  ASSIGN_OR_RETURN(const std::uint64_t member, IdOfMember(overview, command.member));
  ASSIGN_OR_RETURN(const RemovalPlan plan, PlanRemoval(overview, member));
  RETURN_IF_ERROR(Confirm(plan.text, command.yes, terminal));
  const std::string& address = overview.admin_address;
  if (plan.next_leader) {
    const auto transfer = RequestTransfer(address, plan.next_leader, /*relays=*/true).and_then([&](const auto& answer) {
      return AwaitTransfer(address, answer, backends, terminal);
    });
    if (!transfer) return std::unexpected("no member was removed: " + transfer.error());
  }
  const std::string id = std::to_string(member);
  ASSIGN_OR_RETURN(const auto answer, client::AdminClient().Fetch(address, "/v1/ctrl/remove_member?id=" + id));
  if (answer.status != 200) return std::unexpected(client::StatusText(answer));
  terminal.out << (command.json ? JsonLine({{"removed", member}})
                                : "Removed node " + id +
                                      ". Stop it, and take it out of the endpoints of contexts and query nodes.\n");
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
    const pb::Member* const member = overview.Find(id);
    if (member == nullptr || member->has_report()) continue;
    return std::unexpected("node " + std::to_string(id) + " may have a leader: a process runs at its address, but " +
                           "does not tell its status. Give the login and TLS settings, or stop that process.\n" +
                           error);
  }
  ASSIGN_OR_RETURN(const std::uint64_t survivor, IdOfMember(overview, command.member));
  ASSIGN_OR_RETURN(const std::string plan, PlanForcedQuorum(overview, survivor));
  ASSIGN_OR_RETURN(const std::string address, AdminAddressOf(*overview.Find(survivor), overview, command.via));
  RETURN_IF_ERROR(Confirm(plan, command.yes, terminal));
  const std::string id = std::to_string(survivor);
  const std::string path =
      "/v1/ctrl/force_single_voter?id=" + id + (command.discard_archived ? "&discard_archived=true" : "");
  ASSIGN_OR_RETURN(const auto answer, client::AdminClient().Fetch(address, path));
  if (answer.status / 100 != 2) {
    const char* const hint = answer.Header(kDiscardsArchivedHeader).empty() ? "" : " (--discard-archived)";
    return std::unexpected(client::StatusText(answer) + hint);
  }
  terminal.out << (command.json
                       ? JsonLine({{"single_voter", survivor}})
                       : "Node " + id + " is the only voter. Move df_meta away on the others, and let them join.\n");
  return {};
}

CommandResult Execute(const CanStopCommand& command, const Probe& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Overview overview, ReadOverview(node));
  ASSIGN_OR_RETURN(const std::uint64_t id, IdOfMember(overview, command.member));
  const auto refusal = WhyNotStop(overview, id);
  if (command.json) terminal.out << JsonLine({{"id", id}, {"can_stop", !refusal}});
  if (refusal) return std::unexpected(*refusal);
  if (command.json) return {};
  const bool is_alone = !overview.membership.HasVoterBesides(NodeId(id));
  terminal.out << "Node " << id << " can stop: "
               << (is_alone ? "it is the only voter, so clients wait until it is back.\n"
                            : "the others keep serving.\n");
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
  if (restored && cluster.message.cluster() != restored->value()) {
    return std::unexpected("the nodes do not serve the data in " + *command.restored + ": their cluster id is " +
                           std::to_string(cluster.message.cluster()) + ", and the restored one is " +
                           std::to_string(restored->value()) +
                           ". Stop them, and put each df_meta into the `raft_dir` that the service uses");
  }
  if (command.json) {
    terminal.out << JsonLine(
        {{"members", cluster.members.size()}, {"cluster", std::to_string(cluster.message.cluster())}});
    return {};
  }
  terminal.out << "Ready: " << cluster.members.size() << (cluster.members.size() == 1 ? " member\n" : " members\n");
  if (restored) terminal.out << "The cluster serves the restored state.\n";
  return {};
}

}  // namespace metasrv::ctl
