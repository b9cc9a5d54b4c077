#include "ctl/online/top/key_names.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "common/result.h"
#include "ctl/online/cluster/probe.h"

namespace metasrv::ctl::top {
namespace {

constexpr Duration kNamesLifetime = Duration::Seconds(30);
// `top` is wanted most when the cluster is slow, so it waits only briefly for names.
constexpr Duration kLookupTimeout = Duration::Seconds(2);
// The lists that have keys, and the member of their rows that holds the key.
constexpr auto kKeyMembers = std::to_array<std::pair<const char*, const char*>>(
    {{"keys", "name"}, {"failed_conditions", "name"}, {"slowest", "key"}});

// Adds up the rows of `keys` by their table, the busiest first. A call counts once for each of its keys.
nlohmann::ordered_json SumByTable(const nlohmann::ordered_json& keys, const Names& names) {
  struct Sum {
    std::uint64_t count = 0;
    double per_second = 0;
    std::uint64_t keys = 0;
  };
  std::map<ObjectName, Sum> sums;
  for (const nlohmann::ordered_json& row : keys) {
    const auto is = [&row](const char* member, auto has_type) {
      return row.contains(member) && (row[member].*has_type)();
    };
    if (!is("name", &nlohmann::ordered_json::is_string) || !is("count", &nlohmann::ordered_json::is_number) ||
        !is("per_second", &nlohmann::ordered_json::is_number))
      continue;
    const auto table = names.ObjectOf(row["name"].get<std::string>());
    if (!table || table->kind != kTableKind) continue;
    Sum& sum = sums[*table];
    sum = {sum.count + row["count"].get<std::uint64_t>(), sum.per_second + row["per_second"].get<double>(),
           sum.keys + 1};
  }
  std::vector<std::pair<ObjectName, Sum>> ranked(sums.begin(), sums.end());
  std::ranges::stable_sort(ranked, std::greater(), [](const auto& table) { return table.second.count; });
  auto rows = nlohmann::ordered_json::array();
  for (const auto& [table, sum] : ranked)
    rows.push_back(
        {{"object", ObjectJson(table)}, {"count", sum.count}, {"per_second", sum.per_second}, {"keys", sum.keys}});
  return rows;
}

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
  if (top.contains("keys")) {
    nlohmann::ordered_json tables = SumByTable(top["keys"], names_);
    top["tables"] = std::move(tables);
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
