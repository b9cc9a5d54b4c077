#include "ctl/online/top/report.h"

#include <absl/strings/str_format.h>
#include <absl/strings/str_replace.h>

#include <array>
#include <nlohmann/json.hpp>

#include "common/escape.h"
#include "common/space_text.h"
#include "ctl/offline/terminal/time_text.h"

namespace metasrv::ctl::top {
namespace {

using Json = nlohmann::ordered_json;

struct Column {
  const char* title;
  std::string (*text)(const Json& row);
  bool is_number = false;
};

// Escapes control characters, because keys and query ids come from clients.
std::string PrintableName(const std::string& text) {
  return text.empty() ? "-" : absl::StrReplaceAll(EscapeControls(text, LineFeeds::kEscaped), {{"\t", "\\t"}});
}

std::string Field(const Json& row, const char* name) { return PrintableName(row.at(name).get<std::string>()); }
std::string Count(const Json& row, const char* name) { return std::to_string(row.at(name).get<std::uint64_t>()); }

std::string Decimal(double number) { return absl::StrFormat("%.*f", number >= 100 ? 0 : number >= 1 ? 1 : 2, number); }

std::string Latency(double millis) { return millis >= 1000 ? Decimal(millis / 1000) + "s" : Decimal(millis) + "ms"; }

std::string Bytes(const Json& row, const char* name) {
  return DescribeBytes(static_cast<std::uint64_t>(row.at(name).get<double>()));
}

std::string TopClient(const Json& row) {
  return absl::StrFormat("%s %d%%", Field(row, "client"), static_cast<int>(row.at("client_share").get<double>() * 100));
}

std::string Caller(const Json& call) {
  const auto login = call.at("login").get<std::string>();
  return PrintableName((login.empty() ? "" : login + "@") + call.at("address").get<std::string>());
}

std::string TimeOfDay(const Json& call) {
  const std::string time = UtcText(call.at("time_ms").get<std::uint64_t>());
  return time.substr(time.find('T') + 1, std::string_view("hh:mm:ss").size());
}

std::string FieldWithObject(const Json& row, const char* name) {
  const Json object = row.value("object", Json());
  return Field(row, name) + (object.is_null() ? "" : " (" + Field(object, "text") + ")");
}

Column NameColumn(const char* title) {
  return {title, [](const Json& row) { return FieldWithObject(row, "name"); }};
}

std::vector<Column> LoadColumns(const char* title, const Column& last) {
  return {NameColumn(title),
          {"CALLS/S", [](const Json& row) { return Decimal(row.at("per_second").get<double>()); }, true},
          {"P99", [](const Json& row) { return row.at("count") == 0 ? "-" : Latency(row.at("p99_ms").get<double>()); },
           true},
          {"IN/S", [](const Json& row) { return Bytes(row, "received_bytes_per_second"); }, true},
          {"OUT/S", [](const Json& row) { return Bytes(row, "sent_bytes_per_second"); }, true},
          last};
}

std::vector<Column> TableColumns() {
  return {{"TABLE",
           [](const Json& row) { return Field(row.at("object"), "text").substr(std::string_view("table ").size()); }},
          {"ACCESSES/S", [](const Json& row) { return Decimal(row.at("per_second").get<double>()); }, true},
          {"KEYS", [](const Json& row) { return Count(row, "keys"); }, true}};
}

std::string CallWithResult(const Json& call) {
  const std::string cause = call.value("cause", "");
  return Field(call, "call") + (call.at("ok").get<bool>() ? "" : " (failed)") +
         (cause.empty() ? "" : " (cause: " + PrintableName(cause) + ")");
}

std::vector<Column> SlowestColumns(bool has_keys) {
  std::vector<Column> columns = {
      {"SLOWEST", [](const Json& call) { return Latency(call.at("duration_ms").get<double>()); }, true},
      {"UTC", TimeOfDay},
      {"NODE", [](const Json& call) { return Count(call, "node"); }, true},
      {"CALL", CallWithResult}};
  if (has_keys) columns.push_back({"KEY", [](const Json& call) { return FieldWithObject(call, "key"); }});
  columns.push_back({"CLIENT", Caller});
  columns.push_back({"QUERY ID", [](const Json& call) { return Field(call, "query_id"); }});
  return columns;
}

void AddTable(const Json& top, const char* name, const std::vector<Column>& columns, Report& report) {
  if (!top.contains(name) || top.at(name).empty()) return;
  Table& table = report.tables.emplace_back();
  table.rows.emplace_back();
  for (const Column& column : columns) {
    table.rows.back().emplace_back(column.title);
    table.is_number.push_back(column.is_number);
  }
  for (const Json& row : top.at(name)) {
    table.rows.emplace_back();
    for (const Column& column : columns) table.rows.back().push_back(column.text(row));
  }
}

std::vector<std::string> NotesOf(const Json& top) {
  std::string nodes;
  for (const Json& id : top.at("nodes")) nodes += (nodes.empty() ? "" : ", ") + id.dump();
  std::vector<std::string> notes = {
      absl::StrFormat("Last %.0f s of node%s %s%s%s", top.at("seconds").get<double>(),
                      top.at("nodes").size() == 1 ? "" : "s", nodes, top.at("calls").empty() ? ": no calls" : "",
                      top.at("sampled").get<bool>() ? "; clients and keys are sampled" : "")};
  for (const Json& node : top.at("missing")) {
    notes.push_back("WARN: without node " + Count(node, "node") + ": " + Field(node, "reason"));
  }
  if (top.at("key_access") == "login")
    notes.emplace_back("Note: key names need a login: use --user and --password-file");
  if (top.at("key_access") == "denied") notes.push_back("Note: " + Field(top, "key_access_reason"));
  if (top.contains("names_error"))
    notes.push_back("Note: cannot read the names of tables: " + Field(top, "names_error"));
  return notes;
}

}  // namespace

std::expected<Report, std::string> ReportOf(const Json& top) {
  const Column errors{"ERRORS", [](const Json& row) { return Count(row, "errors"); }, true};
  const Column failures{"FAILURES", [](const Json& row) { return Count(row, "count"); }, true};
  const Column client{"TOP CLIENT", TopClient};
  try {
    Report report{NotesOf(top), {}};
    AddTable(top, "calls", LoadColumns("CALL", errors), report);
    AddTable(top, "clients", LoadColumns("CLIENT", errors), report);
    AddTable(top, "tables", TableColumns(), report);
    AddTable(top, "prefixes", LoadColumns("PREFIX", client), report);
    AddTable(top, "keys", LoadColumns("KEY", client), report);
    AddTable(top, "failed_conditions", {NameColumn("FAILED CONDITION"), failures, client}, report);
    AddTable(top, "slowest", SlowestColumns(top.contains("keys")), report);
    return report;
  } catch (const Json::exception& error) {
    return std::unexpected(std::string("unexpected answer: ") + error.what());
  }
}

}  // namespace metasrv::ctl::top
