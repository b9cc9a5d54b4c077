#include "ctl/online/cluster/result_json.h"

#include <charconv>
#include <nlohmann/json.hpp>
#include <string_view>

#include "backup/format/encode.h"
#include "common/parse.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// Records are serialized directly and spliced in as text, because a parsed JSON array takes 16 bytes per byte of a
// value.
std::string RecordOrNull(bool present, const meta::SeqV& record) { return present ? backup::ToJson(record) : "null"; }

std::string StringJson(const std::string& text) {
  return Json(text).dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Completes `members`, a JSON object without its closing brace, with an optional "text" member and a line feed.
std::string WithText(std::string members, const std::optional<std::string>& text) {
  if (text) members += R"(,"text":)" + StringJson(*text);
  return std::move(members) + "}\n";
}

Json RaftLogJson(const meta::RaftLogStatus& log) {
  const std::map<std::string, std::uint64_t> chunks(log.wal_closed_chunk_sizes().begin(),
                                                    log.wal_closed_chunk_sizes().end());
  return {{"cache_items", log.cache_items()},
          {"cache_used_size", log.cache_used_size()},
          {"wal_total_size", log.wal_total_size()},
          {"wal_open_chunk_size", log.wal_open_chunk_size()},
          {"wal_offset", log.wal_offset()},
          {"wal_closed_chunk_count", log.wal_closed_chunk_count()},
          {"wal_closed_chunk_total_size", log.wal_closed_chunk_total_size()},
          {"wal_closed_chunk_sizes", chunks}};
}

// Parses OpenMetrics labels such as `{a="x",b="y"}`. `text` starts after the opening brace, and is advanced past the
// closing brace.
Json TakeLabels(std::string_view& text) {
  Json labels = Json::object();
  while (!text.empty() && text.front() != '}') {
    if (text.front() == ',') text.remove_prefix(1);
    const std::size_t equals = std::min(text.find('='), text.size());
    const std::string name(text.substr(0, equals));
    text.remove_prefix(std::min(text.size(), equals + 2));
    std::string value;
    for (; !text.empty() && text.front() != '"'; text.remove_prefix(1)) {
      const bool is_escaped = text.front() == '\\' && text.size() > 1;
      if (is_escaped) text.remove_prefix(1);
      value += is_escaped && text.front() == 'n' ? '\n' : text.front();
    }
    if (!text.empty()) text.remove_prefix(1);
    labels[name] = value;
  }
  if (!text.empty()) text.remove_prefix(1);
  return labels;
}

Json SampleJson(std::string_view line) {
  const std::size_t end = std::min(line.find_first_of("{ "), line.size());
  Json sample = {{"name", std::string(line.substr(0, end))}, {"labels", Json::object()}};
  line.remove_prefix(end);
  if (line.starts_with('{')) {
    line.remove_prefix(1);
    sample["labels"] = TakeLabels(line);
  }
  while (line.starts_with(' ')) line.remove_prefix(1);
  double value = 0;
  const auto [stop, error] = std::from_chars(line.data(), line.data() + line.size(), value);
  // JSON has no infinite numbers.
  sample["value"] =
      error == std::errc() && stop == line.data() + line.size() && std::isfinite(value) ? Json(value) : Json(line);
  return sample;
}

}  // namespace

std::string StatusJson(const meta::ClusterStatus& status, const std::vector<std::string>& findings) {
  Json json = {{"binary_version", status.binary_version()}, {"data_version", status.data_version()}};
  json["id"] = status.id();
  json["endpoint"] = status.endpoint();
  json["state"] = status.state();
  json["is_leader"] = status.is_leader();
  json["leader"] = status.has_leader() ? Json(status.leader()) : Json(nullptr);
  json["current_term"] = status.current_term();
  json["last_seq"] = status.last_seq();
  json["last_log_index"] = status.last_log_index();
  json["last_applied"] = status.last_applied();
  json["snapshot_last_log_id"] =
      status.has_snapshot_last_log_id() ? Json(status.snapshot_last_log_id()) : Json(nullptr);
  json["purged"] = status.has_purged() ? Json(status.purged()) : Json(nullptr);
  json["snapshot_key_count"] = status.snapshot_key_count();
  json["raft_log_size"] = status.raft_log_size();
  if (status.has_raft_log_status()) json["raft_log"] = RaftLogJson(status.raft_log_status());
  json["replication"] = Json::object();
  for (const auto& [id, matched] :
       std::map<std::uint64_t, std::string>(status.replication().begin(), status.replication().end())) {
    json["replication"][std::to_string(id)] = matched;
  }
  json["voters"] = status.voters();
  json["non_voters"] = status.non_voters();
  if (status.has_build()) json["build"] = status.build();
  if (!status.access().empty()) json["access"] = status.access();
  if (!status.diagnosis().verdict().empty()) json["verdict"] = status.diagnosis().verdict();
  json["findings"] = findings;
  if (status.has_diagnosis()) json["diagnosis"] = Json::array();
  for (const auto& finding : status.diagnosis().findings()) {
    json["diagnosis"].push_back({{"code", finding.code()},
                                 {"severity", finding.severity()},
                                 {"node", finding.has_node() ? Json(finding.node()) : Json()},
                                 {"text", finding.text()},
                                 {"remedy", finding.remedy()}});
  }
  return JsonLine(json);
}

std::string UpsertJson(const meta::TxnPutResponse& reply) {
  return R"({"previous":)" + RecordOrNull(reply.has_prev_value(), reply.prev_value()) + R"(,"result":)" +
         RecordOrNull(reply.has_current(), reply.current()) + "}\n";
}

std::string RecordJson(const std::optional<meta::SeqV>& record, const std::optional<std::string>& text) {
  if (!record) return "null\n";
  std::string members = backup::ToJson(*record);
  members.pop_back();
  return WithText(std::move(members), text);
}

std::string KeyJson(const std::string& key) { return JsonLine({{"key", key}}); }

std::string ListItemJson(const meta::StreamItem& item, const std::optional<std::string>& text) {
  return WithText(
      R"({"key":)" + StringJson(item.key()) + R"(,"record":)" + RecordOrNull(item.has_value(), item.value()), text);
}

std::string DeleteJson(const std::optional<meta::SeqV>& previous) {
  return R"({"previous":)" + (previous ? backup::ToJson(*previous) : "null") + "}\n";
}

std::string WatchJson(const meta::WatchResponse& event, const std::optional<std::string>& text) {
  if (!event.has_event()) return JsonLine({{"kind", "initialized"}});
  const auto& change = event.event();
  return WithText(R"({"kind":)" + StringJson(event.is_initialization() ? "initial" : "change") + R"(,"key":)" +
                      StringJson(change.key()) + R"(,"previous":)" + RecordOrNull(change.has_prev(), change.prev()) +
                      R"(,"current":)" + RecordOrNull(change.has_current(), change.current()),
                  text);
}

std::string ListJson(const std::vector<std::string>& texts) { return JsonLine(texts); }

std::string KeysCountJson(const meta::KeysCount& item) {
  Json json = {{"prefix", item.prefix()}, {"count", item.count()}};
  if (item.has_bytes()) json["bytes"] = item.bytes();
  return JsonLine(json);
}

std::string MetricsJson(const std::string& text) {
  Json samples = Json::array();
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = TakeUntil(rest, '\n');
    if (!line.empty() && line.front() != '#') samples.push_back(SampleJson(line));
  }
  return JsonLine(samples);
}

}  // namespace metasrv::ctl
