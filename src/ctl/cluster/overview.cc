#include "ctl/cluster/overview.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/admin_client.h"
#include "client/meta_client.h"
#include "common/result.h"
#include "common/terminal_text.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kLoginTimeout = Duration::Seconds(3);
// Longer than a node holds a call for a leader, so that the node's own reason arrives.
constexpr Duration kAnswerTimeout = Duration::Seconds(30);
constexpr std::uint16_t kDefaultClientPort = 9191;
constexpr std::uint16_t kDefaultAdminPort = 28002;

// The released commands have no hint for a silent address.
std::string DescribeFailure(const client::Failure& failure) {
  const bool is_silent = failure.is_login && failure.status.code == net::Code::kDeadlineExceeded;
  return client::ErrorText(failure) + (is_silent ? " (nothing answers there: check the address and the firewall)" : "");
}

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
  const nlohmann::json checks =
      report.value("failed_checks", nlohmann::json{{"version", "its version does not report readiness"}});
  if (!checks.empty()) member.why_not_ready = checks.front();
  return member;
}

// The leader of the highest term knows the voters best; without one, the node that was asked.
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

std::expected<Overview, std::string> OverviewAt(const std::string& admin_address) {
  ASSIGN_OR_RETURN(const std::string body,
                   client::AdminClient().Get(admin_address, "/v1/cluster/overview", kLoginTimeout));
  try {
    const auto json = nlohmann::json::parse(body);
    Overview overview{admin_address, json.at("self"), json.value("cluster", ""), json.value("cluster_name", "")};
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

std::expected<Overview, std::string> OverviewOf(std::uint64_t node, const std::string& cluster_id,
                                                const std::string& admin_address) {
  auto overview = OverviewAt(admin_address);
  const auto is_other = [&](const Overview& found) {
    return found.self != node || (!cluster_id.empty() && !found.cluster_id.empty() && found.cluster_id != cluster_id);
  };
  if (overview && !is_other(*overview)) return overview;
  return std::unexpected("the admin port of node " + std::to_string(node) + ": " +
                         (overview ? admin_address + " leads to another node from here" : overview.error()) +
                         "; --admin-api-address names another address");
}

std::string IdText(std::uint64_t cluster_id) { return cluster_id == 0 ? "" : std::to_string(cluster_id); }

// A node keeps its client port closed until its cluster exists, and only its admin port says why. That port is unknown
// here, so it is tried only beside the default client port. `error`: of the connection to `grpc_address`.
std::string ExplainClosedPort(const std::string& grpc_address, const std::string& error) {
  const auto client_port = client::ParseAddress(grpc_address);
  if (!client_port || client_port->port != kDefaultClientPort || !error.contains("Connection refused")) return error;
  const std::string scheme = client::Access::OfProcess().tls_ca.empty() ? "http://" : "https://";
  const std::string admin = scheme + ToString(Endpoint{client_port->host, kDefaultAdminPort});
  const auto answer = client::AdminClient().Fetch(admin, "/v1/ready", kLoginTimeout);
  if (!answer) {
    return error + "; its admin port fails too: " + answer.error() +
           ". If the node has exited, `journalctl -u databend-meta` on its host says why";
  }
  const auto json = nlohmann::ordered_json::parse(answer->body, nullptr, /*allow_exceptions=*/false);
  if (!json.contains("failed") || json["failed"].empty()) return error;
  const auto& checks = json["failed"];
  const auto& cause = checks.contains("member") ? checks["member"] : checks.front();
  return cause.is_string() ? "the node serves no clients yet: " + cause.get<std::string>() : error;
}

// The host that has led to the client port leads to the admin port too, also through a tunnel.
std::expected<Overview, std::string> OverviewBehind(const std::string& grpc_address) {
  const auto node = Connect(grpc_address);
  if (!node) return std::unexpected(ExplainClosedPort(grpc_address, node.error()));
  ASSIGN_OR_RETURN(const meta::ClusterStatus status, node->client->OwnStatus());
  const std::string& told = status.admin_address();  // release 4 tells none
  const bool has_tls = told.empty() ? !client::Access::OfProcess().tls_ca.empty() : told.starts_with("https://");
  const Endpoint admin{client::ParseAddress(node->address).value_or(Endpoint()).host,
                       client::ParseAddress(told).value_or(Endpoint{"", kDefaultAdminPort}).port};
  return OverviewOf(status.id(), IdText(status.cluster_id()), (has_tls ? "https://" : "http://") + ToString(admin));
}

// The result of `ask` for the first of `addresses` that has one.
template <class T>
std::expected<T, std::string> FirstResult(const std::string& addresses,
                                          std::expected<T, std::string> (*ask)(const std::string&)) {
  std::optional<T> result;
  const auto answers = [&](const std::string& address) -> CommandResult {
    ASSIGN_OR_RETURN(result, ask(address));
    return {};
  };
  ASSIGN_OR_RETURN(const std::string address, client::FirstThatAnswers(addresses, answers));
  if (!result) return ask(address);
  return *std::move(result);
}

std::expected<Connected, std::string> ConnectTo(const std::string& address) {
  const auto client = std::make_shared<client::MetaClient>(
      address,
      client::SessionOptions{.timeout = kAnswerTimeout, .describe = DescribeFailure, .login_timeout = kLoginTimeout});
  RETURN_IF_ERROR(client->Open());
  return Connected{address, client};
}

void PrintCluster(const std::string& name, const std::string& id, const std::string& address,
                  const Terminal& terminal) {
  PrintOneLine(terminal.err, "Cluster " + (name.empty() ? "" : name + " ") + (id.empty() ? "" : "(id " + id + ") ") +
                                 "at " + address);
}

}  // namespace

const Member* Overview::Find(std::uint64_t id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::expected<Connected, std::string> Connect(const std::string& addresses) {
  return FirstResult(addresses, ConnectTo);
}

std::expected<Overview, std::string> ReadOverview(const Via& via) {
  return via.admin.empty() ? FirstResult(via.grpc, OverviewBehind) : FirstResult(via.admin, OverviewAt);
}

std::expected<std::string, std::string> AdminAddressOf(const Member& member, const Overview& overview) {
  if (member.id == overview.self) return overview.admin_address;
  if (member.admin_address.empty()) {
    return std::unexpected("node " + std::to_string(member.id) +
                           " does not tell its admin port: name it with --admin-api-address");
  }
  // A member omits the scheme if its admin port has no TLS.
  std::string address = (member.admin_address.contains("://") ? "" : "http://") + member.admin_address;
  RETURN_IF_ERROR(OverviewOf(member.id, overview.cluster_id, address));
  return address;
}

std::expected<std::string, std::string> AdminAddressOfLeader(const Overview& overview) {
  if (!overview.leader) return std::unexpected("the cluster has no leader; `databend-metactl member list` shows why");
  return AdminAddressOf(*overview.Find(*overview.leader), overview);
}

CommandResult NameCluster(const Connected& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const meta::ClusterStatus status, node.client->OwnStatus());
  PrintCluster(status.cluster_name(), IdText(status.cluster_id()), node.address, terminal);
  return {};
}

void NameCluster(const Overview& overview, const Terminal& terminal) {
  PrintCluster(overview.cluster_name, overview.cluster_id, overview.admin_address, terminal);
}

}  // namespace metasrv::ctl
