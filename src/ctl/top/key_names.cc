#include "ctl/top/key_names.h"

#include <array>
#include <nlohmann/json.hpp>

#include "common/result.h"
#include "ctl/cluster/probe.h"

namespace metasrv::ctl::top {
namespace {

constexpr Duration kNamesLifetime = Duration::Seconds(30);
// `top` is wanted most when the cluster is slow, so it waits only briefly for names.
constexpr Duration kLookupTimeout = Duration::Seconds(2);
// The lists that have keys, and the member of their rows that holds the key.
constexpr auto kKeyMembers = std::to_array<std::pair<const char*, const char*>>(
    {{"keys", "name"}, {"failed_conditions", "name"}, {"slowest", "key"}});

}  // namespace

void KeyNames::AddTo(nlohmann::ordered_json& top) {
  if (clock_.Now() >= expiry_) {
    names_ = {};
    asked_.clear();
    result_ = {};
    expiry_ = clock_.Now() + kNamesLifetime;
  }
  std::vector<nlohmann::ordered_json*> rows;
  std::vector<std::string> keys;
  for (const auto& [list, member] : kKeyMembers) {
    if (!top.contains(list)) continue;
    for (nlohmann::ordered_json& row : top[list]) {
      if (!row.contains(member) || !row[member].is_string()) continue;
      rows.push_back(&row);
      keys.push_back(row[member].get<std::string>());
    }
  }
  if (result_) result_ = LookUp(keys);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    (*rows[i])["object"] = ObjectJson(names_.ObjectOf(keys[i]));
  }
  if (result_) return;
  client_.reset();
  top["names_error"] = result_.error();
}

// From this machine, an advertised address can lead to another cluster, whose names would be wrong.
CommandResult KeyNames::Connect() {
  if (client_port_.empty()) {
    const Probe node = ProbeAll({{.admin = admin_port_}}).front();
    const auto own = node.id ? node.members.find(*node.id) : node.members.end();
    if (own == node.members.end() || own->second.grpc.empty())
      return std::unexpected("the client port is unknown; use --endpoints");
    const Probe port = ProbeAll({{.grpc = own->second.grpc}}).front();
    if (!port.has_answered()) return std::unexpected(port.error);
    if (!IsOfSameCluster(node, port))
      return std::unexpected(port.address.grpc + " leads to another cluster; use --endpoints");
    client_port_ = port.address.grpc;
  }
  ASSIGN_OR_RETURN(client_, client::MetaClient::Connect(client_port_, kLookupTimeout));
  return {};
}

// A table's record leads to its database, so this takes up to two rounds.
CommandResult KeyNames::LookUp(const std::vector<std::string>& keys) {
  while (true) {
    json::MGetKv request;
    for (const std::string& key : keys) {
      if (const auto record = names_.MissingRecord(key); record && asked_.insert(*record).second)
        request.keys.push_back(*record);
    }
    if (request.keys.empty()) return {};
    if (client_ == nullptr) RETURN_IF_ERROR(Connect());
    RETURN_IF_ERROR(client_->Read(request, [this](const meta::StreamItem& item) -> CommandResult {
      names_.Add(item.key(), item.value().data());
      return {};
    }));
  }
}

}  // namespace metasrv::ctl::top
