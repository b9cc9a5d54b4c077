#include "server/top_service/wire.h"

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "peer.pb.h"

namespace metasrv::server::top {
namespace {

using WireJson = nlohmann::json;

constexpr std::array<std::pair<const char*, Table Summary::*>, 5> kSummaryTables = {
    {{"calls", &Summary::calls},
     {"clients", &Summary::clients},
     {"prefixes", &Summary::prefixes},
     {"keys", &Summary::keys},
     {"failed_conditions", &Summary::failed_conditions}}};

WireJson Encode(const std::string& name, const Row& row) {
  WireJson latencies = WireJson::array();
  for (std::size_t bucket = 0; bucket < Stats::kBuckets; ++bucket) {
    if (row.stats.latencies[bucket] != 0) latencies.push_back({bucket, row.stats.latencies[bucket]});
  }
  return {{"name", name},
          {"count", row.count},
          {"errors", row.stats.errors},
          {"received", row.stats.received_bytes},
          {"sent", row.stats.sent_bytes},
          {"longest_us", row.stats.longest.micros()},
          {"latencies", std::move(latencies)},
          {"clients", row.clients}};
}

WireJson Encode(const SlowCall& call) {
  return {
      {"name", call.name},         {"key", call.key}, {"login", call.login},           {"address", call.address},
      {"query_id", call.query_id}, {"ok", call.ok},   {"took_us", call.took.micros()}, {"ended_ms", call.ended.value()},
      {"cause", call.cause}};
}

// The following decoders throw if a field is missing or has the wrong type.

Row DecodeRow(const WireJson& json) {
  Row row;
  json.at("count").get_to(row.count);
  json.at("errors").get_to(row.stats.errors);
  json.at("received").get_to(row.stats.received_bytes);
  json.at("sent").get_to(row.stats.sent_bytes);
  row.stats.longest = Duration::Micros(json.at("longest_us").get<std::int64_t>());
  for (const WireJson& bucket : json.at("latencies")) {
    bucket.at(1).get_to(row.stats.latencies.at(bucket.at(0).get<std::size_t>()));
  }
  json.at("clients").get_to(row.clients);
  return row;
}

SlowCall DecodeSlowCall(const WireJson& json) {
  return {.name = json.at("name").get<std::string>(),
          .key = json.at("key").get<std::string>(),
          .login = json.at("login").get<std::string>(),
          .address = json.at("address").get<std::string>(),
          .query_id = json.at("query_id").get<std::string>(),
          .ok = json.at("ok").get<bool>(),
          .took = Duration::Micros(json.at("took_us").get<std::int64_t>()),
          .ended = WallMillis(json.at("ended_ms").get<std::uint64_t>()),
          .cause = json.at("cause").get<std::string>()};
}

Summary DecodeSummary(const WireJson& json) {
  Summary summary;
  summary.span = Duration::Micros(json.at("span_us").get<std::int64_t>());
  json.at("is_sampled").get_to(summary.is_sampled);
  for (const auto& [name, table] : kSummaryTables) {
    for (const WireJson& row : json.at(name))
      (summary.*table).emplace(row.at("name").get<std::string>(), DecodeRow(row));
  }
  for (const WireJson& call : json.at("slowest")) summary.slowest.push_back(DecodeSlowCall(call));
  return summary;
}

}  // namespace

std::string SummaryRequest() {
  pb::ForwardRequest request;
  request.mutable_report()->set_top(true);
  return request.SerializeAsString();
}

std::string SummaryReply(ClusterId cluster, NodeId node, const Summary& summary) {
  WireJson json = {{"cluster", cluster.value()},
                   {"node", node.value()},
                   {"span_us", summary.span.micros()},
                   {"is_sampled", summary.is_sampled},
                   {"slowest", WireJson::array()}};
  for (const auto& [table_name, table] : kSummaryTables) {
    WireJson& rows = json[table_name] = WireJson::array();
    for (const auto& [name, row] : summary.*table) rows.push_back(Encode(name, row));
  }
  for (const SlowCall& call : summary.slowest) json["slowest"].push_back(Encode(call));
  pb::ForwardReply reply;
  reply.set_report(WireJson{{"top", std::move(json)}}.dump(-1, ' ', false, WireJson::error_handler_t::replace));
  return reply.SerializeAsString();
}

std::expected<Summary, std::string> ParseSummaryReply(ClusterId cluster, NodeId node, const std::string& bytes) {
  pb::ForwardReply reply;
  if (!reply.ParseFromString(bytes)) return std::unexpected("its reply is malformed");
  const WireJson report = WireJson::parse(reply.report(), nullptr, false);
  try {
    const WireJson& json = report.at("top");
    if (json.at("cluster") != cluster.value() || json.at("node") != node.value()) {
      return std::unexpected("another node answers at its address");
    }
    return DecodeSummary(json);
  } catch (const std::exception& error) {
    return std::unexpected(std::string("its reply is malformed: ") + error.what());
  }
}

}  // namespace metasrv::server::top
