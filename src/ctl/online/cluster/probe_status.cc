#include "ctl/online/cluster/probe_status.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <map>

#include "client/address.h"
#include "common/parse.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

// Records the addresses at which a member can be probed: its advertised client port, and its raft host with the port
// number that has answered `probe`. The operator may have the credentials, or a route, for only one kind of port.
void AddProbedMember(const std::string& name, const std::string& advertised, const std::string& raft_host,
                     Probe& probe) {
  const auto id = ParseNumber(name);
  if (!id) return;
  probe.is_member |= id == probe.id;
  const std::string& admin = probe.address.admin;
  const std::string text = probe.address.text();
  const std::string authority = text.substr(text.rfind('/') + 1);  // an admin address has a scheme
  const std::uint16_t port = client::ParseAddress(authority).value_or(Endpoint()).port;
  const std::string same_port = ToString(Endpoint{raft_host, port});
  if (!advertised.empty() || admin.empty())
    probe.members.emplace(*id, Address{.grpc = advertised.empty() ? same_port : advertised});
  if (admin.empty()) return;
  const std::size_t scheme_end = admin.contains("://") ? admin.find("://") + 3 : 0;
  probe.members.emplace(*id, Address{.admin = admin.substr(0, scheme_end) + same_port});
}

// `node` has upstream's form "id=1 raft=HOST:PORT grpc=HOST:PORT".
void AddProbedMember(const std::string& node, Probe& probe) {
  std::map<std::string, std::string> fields;
  for (const absl::string_view field : absl::StrSplit(node, ' ')) fields.insert(absl::StrSplit(field, '='));
  AddProbedMember(fields["id"], fields["grpc"], client::ParseAddress(fields["raft"]).value_or(Endpoint()).host, probe);
}

// Returns why the node cannot serve clients, or an empty text if it has a leader and a quorum.
std::string DescribeOutage(const std::string& address, const meta::ClusterStatus& status) {
  for (const auto& finding : status.diagnosis().findings()) {
    if (finding.code() == "no_quorum") return "the cluster has no quorum. " + finding.text() + "\n" + finding.remedy();
    if (finding.code() == "no_leader") return "the cluster has no leader. " + finding.text() + "\n" + finding.remedy();
  }
  if (ProbeOf(address, status).has_leader) return "";
  return "the node at " + address + " has no leader: it reaches no quorum of its cluster, or an election has not ended";
}

}  // namespace

Probe ProbeOf(const std::string& grpc_address, const meta::ClusterStatus& status) {
  Probe probe{.address = {.grpc = grpc_address},
              .state = Probe::State::kAnswered,
              .id = status.id(),
              .cluster_id = status.cluster_id() == 0 ? "" : std::to_string(status.cluster_id()),
              .cluster_name = status.cluster_name(),
              .term = status.current_term(),
              .last_log_index = status.last_log_index(),
              .has_leader = status.has_hears_leader() ? status.hears_leader() : status.has_leader(),
              .leads = status.is_leader(),
              .lacks_state = status.lacks_state(),
              .runs_upstream = !status.has_build(),
              .has_archive = status.archives(),
              .admin_address = status.admin_address()};
  if (status.command_bytes_max() != 0) probe.command_bytes_max = status.command_bytes_max();
  for (const auto* nodes : {&status.voters(), &status.non_voters()}) {
    for (const std::string& node : *nodes) AddProbedMember(node, probe);
  }
  probe.is_member &= !status.has_waiting();
  return probe;
}

Probe ProbeOfAdminPort(const std::string& admin_address, const std::string& body) {
  Probe probe{.address = {.admin = admin_address}, .state = Probe::State::kAnswered};
  pb::StatusProbe status;
  if (!report::ParseJson(body, status) || !status.has_id()) return probe;
  probe.id = status.id();
  probe.cluster_id = status.cluster();
  probe.cluster_name = status.cluster_name();
  probe.term = status.current_term();
  probe.has_leader = status.has_hears_leader() ? status.hears_leader() : status.has_leader();
  probe.leads = status.is_leader();
  probe.lacks_state = status.lacks_state();
  probe.runs_upstream = !status.binary_version().contains("-cpp.");
  probe.has_archive = status.has_archive();
  for (const auto* nodes : {&status.voters(), &status.non_voters()}) {
    for (const pb::StatusProbe::Node& node : *nodes)
      AddProbedMember(node.name(), node.grpc_api_advertise_address(), node.endpoint().addr(), probe);
  }
  probe.is_member &= status.waiting().empty();
  return probe;
}

bool HasUrgentVerdict(const meta::ClusterStatus& status) {
  const std::string& verdict = status.diagnosis().verdict();
  return !verdict.empty() && verdict != report::NameOf(pb::VERDICT_SERVING);
}

std::string ExplainFailure(const client::Failure& failure, const meta::ClusterStatus& status) {
  using enum net::Code;
  constexpr std::array kCodesOfAnOutage = {kUnavailable, kInternal, kUnknown, kDeadlineExceeded};
  const std::string outage =
      std::ranges::contains(kCodesOfAnOutage, failure.status.code) ? DescribeOutage(failure.address, status) : "";
  std::string text = (outage.empty() ? "" : outage + "\n") + client::ErrorText(failure);
  if (!HasUrgentVerdict(status)) return text;
  return text + "\n" + status.diagnosis().summary() + " `databend-metactl status --check` says why.";
}

}  // namespace metasrv::ctl
