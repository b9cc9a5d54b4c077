#include "server/health/report.h"

#include <nlohmann/json.hpp>

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

void ForEachField(auto& report, const auto& visit) {
  visit("version", report.version);
  visit("revision", report.revision);
  visit("uptime_ms", report.uptime_ms);
  visit("state", report.state);
  visit("term", report.term);
  visit("voters", report.voters);
  visit("cluster", report.cluster);
  visit("rival", report.rival);
  visit("waiting", report.waiting);
  visit("read_error", report.read_error);
  visit("entries", report.entries);
  visit("committed", report.committed);
  visit("applied", report.applied);
  visit("installing", report.installing);
  visit("stop", report.stop);
  visit("unreachable", report.unreachable);
  visit("asked_by", report.asked_by);
  visit("directory", report.directory);
  visit("disk", report.disk);
  visit("sync_ms", report.sync_ms);
  visit("shortage", report.shortage);
  visit("quarantined", report.quarantined);
  visit("disputes", report.disputes);
  visit("repairs", report.repairs);
  visit("clock_ms", report.clock_ms);
  visit("log_time_ms", report.log_time_ms);
  visit("access_warnings", report.access_warnings);
}

void ForEachArchiveField(auto& report, const auto& visit) {
  visit("url", report.archive_url);
  visit("key_id", report.archive_key_id);
  visit("warnings", report.archive_warnings);
  visit("left_behind", report.left_behind);
  visit("restore_command", report.restore_command);
  visit("began_empty", report.began_empty);
}

Json FieldJson(const auto& value) { return value; }
Json FieldJson(const std::vector<access::Warning>& warnings) {
  Json list = Json::array();
  for (const access::Warning& warning : warnings) {
    list.push_back({{"text", warning.text}, {"remedy", warning.remedy}, {"is_fault", warning.is_fault}});
  }
  return list;
}

auto FieldWriter(Json& json) {
  return [&json](const char* name, const auto& value) { json[name] = FieldJson(value); };
}

void ReadField(const Json& json, std::string& text) { text = json.is_string() ? json.get<std::string>() : ""; }
void ReadField(const Json& json, bool& flag) { flag = json.is_boolean() && json.get<bool>(); }
void ReadField(const Json& json, std::uint64_t& number) {
  number = json.is_number_unsigned() ? json.get<std::uint64_t>() : 0;
}
void ReadField(const Json& json, std::set<std::uint64_t>& ids) {
  for (const Json& id : json) {
    if (id.is_number_unsigned()) ids.insert(id.get<std::uint64_t>());
  }
}
void ReadField(const Json& json, std::vector<access::Warning>& warnings);

auto FieldReader(const Json& json) {
  return [&json](const char* name, auto& value) {
    if (json.contains(name)) ReadField(json.at(name), value);
  };
}

void ReadField(const Json& json, std::vector<access::Warning>& warnings) {
  for (const Json& item : json) {
    const auto read = FieldReader(item);
    access::Warning& warning = warnings.emplace_back();
    read("text", warning.text);
    read("remedy", warning.remedy);
    read("is_fault", warning.is_fault);
  }
}

}  // namespace

Json ToJson(const HealthReport& report) {
  Json json;
  ForEachField(report, FieldWriter(json));
  // The page and scripts test for the presence of these.
  if (report.waiting.empty()) json.erase("waiting");
  if (report.stop.empty()) json.erase("stop");
  if (report.access_warnings.empty()) json.erase("access_warnings");
  if (!report.archive_url.empty()) ForEachArchiveField(report, FieldWriter(json["archive"]));
  return json;
}

HealthReport ReportOf(const node::MemberReport& member, const Json& json) {
  HealthReport report;
  report.id = member.id.value();
  report.address = member.address;
  if (!member.report) report.silence = member.report.error();
  report.is_known = json.is_object();
  ForEachField(report, FieldReader(json));
  if (json.contains("archive")) ForEachArchiveField(report, FieldReader(json.at("archive")));
  return report;
}

std::vector<HealthReport> ReportsOf(const std::vector<node::MemberReport>& answers) {
  std::vector<HealthReport> reports;
  reports.reserve(answers.size());
  for (const node::MemberReport& answer : answers) reports.push_back(ReportOf(answer, ParseAnswer(answer)));
  return reports;
}

Json ParseAnswer(const node::MemberReport& member) {
  Json json = Json::parse(member.report.value_or(""), nullptr, false);
  return json.is_object() ? std::move(json) : Json();
}

}  // namespace metasrv::server
