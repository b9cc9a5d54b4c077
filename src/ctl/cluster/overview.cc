#include "ctl/cluster/overview.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/admin_client.h"
#include "common/result.h"
#include "ctl/cluster/probe.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kConnectTimeout = Duration::Seconds(3);

Member MemberIn(const nlohmann::json& json, const nlohmann::json& report) {
  Member member{.id = json.at("id"), .raft_address = json.at("address"), .why_not_ready = json.at("silence")};
  member.runs_upstream = json.value("upstream", false);
  if (!report.is_object()) return member;
  member.answers = true;
  member.admin_address = report.value("admin_address", "");
  member.version = report.value("version", "");
  member.term = report.value("term", std::uint64_t{0});
  member.entries = report.value("entries", std::uint64_t{0});
  member.applied = report.value("applied", std::uint64_t{0});
  member.quorum_lost_in = Duration::Millis(report.value("quorum_lost_in_ms", std::int64_t{0}));
  const nlohmann::json& checks = report.at("failed_checks");
  if (!checks.empty()) member.why_not_ready = checks.front();
  return member;
}

// Takes the set of voters from the leader with the highest term, or without a leader from the node that was asked.
void AddMembers(const nlohmann::json& members, Overview& overview) {
  for (const nlohmann::json& json : members) {
    const nlohmann::json& report = json.at("report");
    Member& member = overview.members.emplace_back(MemberIn(json, report));
    if (!member.answers) continue;
    const std::string cluster = report.value("cluster", "");
    if (!cluster.empty() && !overview.cluster_id.empty() && cluster != overview.cluster_id) {
      member = {.id = member.id, .raft_address = member.raft_address, .why_not_ready = "it runs as another cluster"};
      continue;
    }
    const bool leads = report.value("state", nlohmann::json()) == "Leader" &&
                       (!overview.leader || overview.Find(*overview.leader)->term < member.term);
    if (leads) overview.leader = member.id;
    if (leads || (!overview.leader && member.id == overview.self)) report.at("voters").get_to(overview.voters);
  }
}

}  // namespace

const Member* Overview::Find(std::uint64_t id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::expected<Overview, std::string> ReadOverview(const std::string& admin_address) {
  ASSIGN_OR_RETURN(const std::string body,
                   client::AdminClient().Get(admin_address, "/v1/cluster/overview", kConnectTimeout));
  try {
    const auto json = nlohmann::json::parse(body);
    Overview overview{admin_address, json.at("self"), json.value("cluster", "")};
    AddMembers(json.at("members"), overview);
    for (const nlohmann::json& finding : json.at("findings")) {
      const nlohmann::json& node = finding.at("node");
      overview.findings.push_back({finding.value("code", ""), finding.value("severity", "warning"),
                                   node.is_null() ? std::nullopt : std::optional(node.get<std::uint64_t>()),
                                   finding.value("text", "") + " " + finding.value("remedy", "")});
    }
    return overview;
  } catch (const nlohmann::json::exception& error) {
    return std::unexpected(admin_address + " is no admin port of this service: " + error.what());
  }
}

std::expected<Overview, std::string> ReadOverview(const Probe& node) {
  ASSIGN_OR_RETURN(const std::string admin_address, AdminAddressOf(node));
  return ReadOverview(admin_address);
}

std::expected<std::string, std::string> AdminAddressOf(const Member& member, const Overview& overview) {
  if (member.id == overview.self) return overview.admin_address;
  if (member.admin_address.empty()) {
    return std::unexpected("node " + std::to_string(member.id) +
                           " does not tell its admin port: name it with --admin-api-address");
  }
  const std::string host = client::ParseAddress(member.raft_address).value_or(Endpoint()).host;
  return FindAdminPort(member.id, overview.cluster_id, AdminCandidates(host, member.admin_address));
}

std::expected<std::string, std::string> AdminAddressOfLeader(const Overview& overview) {
  if (!overview.leader) return std::unexpected("the cluster has no leader; `databend-metactl member list` shows why");
  return AdminAddressOf(*overview.Find(*overview.leader), overview);
}

}  // namespace metasrv::ctl
