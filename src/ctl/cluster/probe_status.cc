#include "ctl/cluster/probe_status.h"

#include <absl/strings/str_split.h>

#include <map>
#include <nlohmann/json.hpp>

#include "client/address.h"
#include "common/parse.h"

namespace metasrv::ctl {
namespace {

// Records the addresses at which a member can be probed: its advertised client port, and its raft host with the port
// number that has answered `probe`. The operator may have the credentials, or a route, for only one kind of port.
void AddMember(const std::string& name, const std::string& advertised, const std::string& raft_host, Probe& probe) {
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
void AddMember(const std::string& node, Probe& probe) {
  std::map<std::string, std::string> fields;
  for (const absl::string_view field : absl::StrSplit(node, ' ')) fields.insert(absl::StrSplit(field, '='));
  AddMember(fields["id"], fields["grpc"], client::ParseAddress(fields["raft"]).value_or(Endpoint()).host, probe);
}

void AddMember(const nlohmann::json& node, Probe& probe) {
  const nlohmann::json advertised = node.value("grpc_api_advertise_address", nlohmann::json());
  AddMember(node.at("name"), advertised.is_string() ? advertised : "", node.at("endpoint").at("addr"), probe);
}

}  // namespace

Probe ProbeOf(const std::string& grpc_address, const meta::ClusterStatus& status) {
  Probe probe{.address = {.grpc = grpc_address},
              .state = Probe::State::kAnswered,
              .id = status.id(),
              .cluster_id = status.cluster_id() == 0 ? "" : std::to_string(status.cluster_id()),
              .cluster_name = status.cluster_name(),
              .term = status.current_term(),
              .has_leader = status.has_hears_leader() ? status.hears_leader() : status.has_leader(),
              .leads = status.is_leader(),
              .lacks_state = status.lacks_state(),
              .runs_upstream = !status.has_build(),
              .has_archive = status.archives(),
              .admin_address = status.admin_address()};
  if (status.command_bytes_max() != 0) probe.command_bytes_max = status.command_bytes_max();
  for (const auto* nodes : {&status.voters(), &status.non_voters()}) {
    for (const std::string& node : *nodes) AddMember(node, probe);
  }
  probe.is_member &= !status.has_waiting();
  return probe;
}

Probe ProbeOfAdminPort(const std::string& admin_address, const std::string& body) {
  try {
    const auto status = nlohmann::json::parse(body);
    Probe probe{.address = {.admin = admin_address},
                .state = Probe::State::kAnswered,
                .id = status.at("id").get<std::uint64_t>(),
                .cluster_id = status.value("cluster", ""),
                .cluster_name = status.value("cluster_name", ""),
                .term = status.at("current_term"),
                .has_leader = status.value("hears_leader", !status.at("leader").is_null()),
                .leads = status.at("is_leader"),
                .lacks_state = status.value("lacks_state", false),
                .runs_upstream = !status.value("binary_version", "").contains("-cpp."),
                .has_archive = status.contains("archive")};
    for (const char* nodes : {"voters", "non_voters"}) {
      for (const nlohmann::json& node : status.at(nodes)) AddMember(node, probe);
    }
    probe.is_member &= !status.contains("waiting");
    return probe;
  } catch (const nlohmann::json::exception&) {
    return {.address = {.admin = admin_address}, .state = Probe::State::kAnswered};
  }
}

}  // namespace metasrv::ctl
