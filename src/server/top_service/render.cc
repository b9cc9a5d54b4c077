#include "server/top_service/render.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "server/top_service/table_names.h"

namespace metasrv::server::top {
namespace {

using Json = nlohmann::ordered_json;
using Summaries = std::map<NodeId, const Summary*>;

constexpr std::size_t kRowsShown = 20;

double FractionalMillis(Duration duration) { return static_cast<double>(duration.micros()) / 1000; }
double Rounded(double number) { return std::round(number * 1000) / 1000; }

Table SumOf(const Summaries& summaries, Table Summary::*table) {
  Table sum;
  for (const auto& [id, summary] : summaries) {
    for (const auto& [name, row] : summary->*table) {
      Row& total = sum[name];
      total.count += row.count;
      total.stats.Merge(row.stats);
      for (const auto& [client, count] : row.clients) total.clients[client] += count;
    }
  }
  return sum;
}

Json RowJson(const std::string& name, const Row& row, double seconds) {
  const auto rate = [seconds](std::uint64_t count) { return Rounded(static_cast<double>(count) / seconds); };
  Json json = {{"name", name},
               {"count", row.count},
               {"errors", row.stats.errors},
               {"per_second", rate(row.count)},
               {"p99_ms", FractionalMillis(row.stats.P99())},
               {"received_bytes_per_second", rate(row.stats.received_bytes)},
               {"sent_bytes_per_second", rate(row.stats.sent_bytes)}};
  if (row.clients.empty()) return json;
  const auto& [client, count] = *std::ranges::max_element(row.clients, {}, [](const auto& one) { return one.second; });
  json["client"] = client;
  json["client_share"] = Rounded(static_cast<double>(count) / static_cast<double>(row.count));
  return json;
}

Json TableJson(const Table& table, double seconds) {
  std::vector<const Table::value_type*> ranked;
  for (const auto& row : table) ranked.push_back(&row);
  std::ranges::stable_sort(ranked, std::greater(), [](const auto* row) { return row->second.count; });
  ranked.resize(std::min(ranked.size(), kRowsShown));
  Json rows = Json::array();
  for (const auto* row : ranked) rows.push_back(RowJson(row->first, row->second, seconds));
  return rows;
}

Json SlowestJson(const Summaries& summaries, KeyNames names) {
  std::vector<std::pair<NodeId, const SlowCall*>> ranked;
  for (const auto& [id, summary] : summaries) {
    for (const SlowCall& call : summary->slowest) ranked.emplace_back(id, &call);
  }
  std::ranges::stable_sort(ranked, std::greater(), [](const auto& one) { return one.second->took; });
  ranked.resize(std::min(ranked.size(), kRowsShown));
  Json calls = Json::array();
  for (const auto& [id, call] : ranked) {
    calls.push_back({{"time_ms", call->ended.value()},
                     {"duration_ms", FractionalMillis(call->took)},
                     {"node", id.value()},
                     {"call", call->name},
                     {"ok", call->ok},
                     {"login", call->login},
                     {"address", call->address},
                     {"query_id", call->query_id},
                     {"cause", call->cause}});
    if (names == KeyNames::kShown) calls.back()["key"] = call->key;
  }
  return calls;
}

void AddTableNames(const sm::Reader& state, const char* key_member, Json& rows) {
  for (Json& row : rows) {
    if (auto name = TableNameOf(row.at(key_member).get<std::string>(), state)) row["table"] = *std::move(name);
  }
}

// Adds `key_access` to `json`, which says whether /v1/cluster/top/keys would admit a caller with `role`.
void AddKeyAccess(const access::Setup& setup, access::Role role, Json& json) {
  const access::Verdict verdict = Decide(setup, {access::Port::kAdmin, "", access::Action::kKeyNames}, {.login = role});
  if (verdict == access::Verdict::kAllowed) {
    json["key_access"] = "allowed";
  } else if (verdict == access::Verdict::kNeedsLogin) {
    json["key_access"] = "login";
  } else {
    json["key_access"] = "denied";
    json["key_access_reason"] = verdict == access::Verdict::kStatusOnly
                                    ? "key names are hidden from a login with `status_only`"
                                    : access::kNeedsClientPortText;
  }
}

}  // namespace

std::string ClusterJson(const std::vector<MemberSummary>& members, KeyNames names, const access::Setup& setup,
                        access::Role role, const sm::Reader* state) {
  Summaries summaries;
  Json missing = Json::array();
  Duration span = Duration::Seconds(1);  // a shorter span would inflate the rates
  bool is_sampled = false;
  for (const auto& [id, summary] : members) {
    if (!summary) {
      missing.push_back({{"node", id.value()}, {"reason", summary.error()}});
      continue;
    }
    summaries[id] = &*summary;
    span = std::max(span, summary->span);
    is_sampled |= summary->is_sampled;
  }
  const double seconds = FractionalMillis(span) / 1000;
  Json json = {{"seconds", Rounded(seconds)}, {"sampled", is_sampled}, {"nodes", Json::array()}, {"missing", missing}};
  for (const auto& [id, summary] : summaries) json["nodes"].push_back(id.value());
  AddKeyAccess(setup, role, json);
  json["calls"] = TableJson(SumOf(summaries, &Summary::calls), seconds);
  json["clients"] = TableJson(SumOf(summaries, &Summary::clients), seconds);
  if (names == KeyNames::kShown) {
    json["prefixes"] = TableJson(SumOf(summaries, &Summary::prefixes), seconds);
    json["keys"] = TableJson(SumOf(summaries, &Summary::keys), seconds);
    json["failed_conditions"] = TableJson(SumOf(summaries, &Summary::failed_conditions), seconds);
  }
  json["slowest"] = SlowestJson(summaries, names);
  if (names == KeyNames::kShown && state != nullptr) {
    for (const char* list : {"keys", "failed_conditions"}) AddTableNames(*state, "name", json[list]);
    AddTableNames(*state, "key", json["slowest"]);
  }
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace metasrv::server::top
