#include "sim/checkers/backups/line_check.h"

#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>

#include "backup/format/parse.h"
#include "sim/checkers/reports/expected_json.h"
#include "sim/storage/disk_image.h"

namespace metasrv::sim {
namespace {

using Json = nlohmann::json;

constexpr int kChangedLines = 12;
constexpr std::size_t kChangedLineBytesMax = 4096;

// Fragments of a key. Most are pairs of a valid and an invalid one, on both sides of a limit of JSON strings or UTF-8.
constexpr std::array<std::string_view, 20> kSpellings = {"\x1f",
                                                         " ",
                                                         "\xc1\xbf",
                                                         "\xc2\x80",
                                                         "\xe0\x9f\xbf",
                                                         "\xe0\xa0\x80",
                                                         "\xed\x9f\xbf",
                                                         "\xed\xa0\x80",
                                                         "\xed\xbf\xbf",
                                                         "\xee\x80\x80",
                                                         "\xf4\x8f\xbf\xbf",
                                                         "\xf4\x90\x80\x80",
                                                         "\xe2\x28\xa1",
                                                         "\\\" ",
                                                         "\\x",
                                                         "\\/",
                                                         "\\ud800",
                                                         "\\ud800\\udc00",
                                                         "\\udc00",
                                                         "\\u0000"};

void AddPointers(const Json& json, const Json::json_pointer& at, std::vector<Json::json_pointer>& pointers) {
  pointers.push_back(at);
  if (!json.is_structured()) return;
  for (const auto& item : json.items()) AddPointers(item.value(), at / item.key(), pointers);
}

// Replaces a random value in `line` by a negative fraction, which no field accepts.
std::string WithWrongType(const std::string& line, Prng& prng) {
  Json json = Json::parse(line);
  std::vector<Json::json_pointer> pointers;
  AddPointers(json, Json::json_pointer(), pointers);
  json[pointers[prng.Below(pointers.size())]] = -1.5;
  return json.dump();
}

std::string WithWrongByte(std::string line, Prng& prng) {
  constexpr std::string_view kBytes = "\"\\,:[]{}0-.ex\x01\xff";
  const std::size_t at = prng.Below(line.size());
  return line.replace(at, prng.Below(2), prng.Below(2), kBytes[prng.Below(kBytes.size())]);
}

void CheckRefused(backup::LineParser& parser, const std::string& line, Verdict& verdict) {
  const auto parsed = parser.Parse(line);
  if (parsed) return verdict.Broken(kLinesAreStrictJson, "accepted: " + line);
  if (!parsed.error().reason.empty() && parsed.error().column <= line.size() + 1) return;
  verdict.Broken(kLinesAreStrictJson, "refused without a reason or a place: " + line);
}

void CheckSpelling(backup::LineParser& parser, std::string_view spelling, Verdict& verdict) {
  const std::string line = R"(["state_machine/0",{"GenericKV":{"key":"k)" + std::string(spelling) +
                           R"(","value":{"seq":1,"meta":null,"data":[0,255]}}}])";
  if (!Json::accept(line)) return CheckRefused(parser, line, verdict);
  const auto parsed = parser.Parse(line);
  if (parsed && Json::parse(line)[1]["GenericKV"]["key"] == std::get<backup::KvLine>(parsed->record).key) return;
  verdict.Broken(kLinesAreStrictJson, "misread: " + line);
}

Json SummaryOf(const backup::VerifyReport& report) {
  return {{"node", report.node_id ? Json(report.node_id->value()) : Json()},
          {"term", report.vote ? Json(report.vote->term.value()) : Json()},
          {"committed", ExpectedJson(report.committed)},
          {"purged", ExpectedJson(report.purged)},
          {"applied", ExpectedJson(report.import.last_applied)},
          {"first", ExpectedJson(report.first_entry)},
          {"last", ExpectedJson(report.last_entry)},
          {"entries", report.entries},
          {"nodes", report.nodes.size()},
          {"expiries", report.expiries},
          {"records", report.records}};
}

// The JSON contents of a backup's lines, grouped by the kind of line.
using Contents = std::map<std::string, Json::array_t>;

Json LastApplied(Contents& contents) {
  for (Json& meta : contents["StateMachineMeta"]) {
    if (meta["key"] == "LastApplied") return meta["value"]["LogId"];
  }
  return {};
}

Json SummaryOf(Contents& contents) {
  Json::array_t& entries = contents["LogEntry"];
  Json& vote = contents["Vote"].back();
  return {{"node", contents["NodeId"].back()},
          {"term", vote.is_null() ? Json() : vote["leader_id"]["term"]},
          {"committed", contents["Committed"].back()},
          {"purged", contents["Purged"].back()},
          {"applied", LastApplied(contents)},
          {"first", entries.empty() ? Json() : entries.front()["log_id"]},
          {"last", entries.empty() ? Json() : entries.back()["log_id"]},
          {"entries", entries.size()},
          {"nodes", contents["Nodes"].size()},
          {"expiries", contents["Expire"].size()},
          {"records", contents["GenericKV"].size()}};
}

// Appends a purge of a random prefix of the log. As in data version V003, the purge follows the entries that it
// removes. The purge ends at the first or the last entry more often than at others.
void AddPurge(Contents& contents, std::vector<std::string>& lines, Prng& prng) {
  Json::array_t& entries = contents["LogEntry"];
  if (entries.empty()) return;
  const std::array<std::size_t, 3> positions = {0, entries.size() - 1, prng.Below(entries.size())};
  const auto last = entries.begin() + static_cast<std::ptrdiff_t>(positions[prng.Below(positions.size())]);
  const Json id = (*last)["log_id"];
  if (id["index"] > LastApplied(contents)["index"]) return;
  entries.erase(entries.begin(), last + 1);
  contents["Purged"].push_back(id);
  lines.insert(lines.end(), prng.Between(1, 2), Json::array({"raft_log", {{"Purged", id}}}).dump());
}

}  // namespace

void CheckChangedLines(const std::vector<std::string>& lines, Prng& prng, Verdict& verdict) {
  backup::LineParser parser;
  for (int count = 0; count < kChangedLines; ++count) {
    CheckSpelling(parser, kSpellings[prng.Below(kSpellings.size())], verdict);
    const std::string& line = lines[prng.Below(lines.size())];
    if (line.size() > kChangedLineBytesMax) continue;
    CheckRefused(parser, WithWrongType(line, prng), verdict);
    if (const std::string changed = WithWrongByte(line, prng); !Json::accept(changed))
      CheckRefused(parser, changed, verdict);
  }
}

void CheckVerifyReport(std::vector<std::string> lines, Prng& prng, Verdict& verdict) {
  Contents contents;
  const auto without_values = [](int /*depth*/, Json::parse_event_t event, const Json& parsed) {
    return event != Json::parse_event_t::key || (parsed != "payload" && parsed != "data");
  };
  for (const std::string& line : lines) {
    if (line.size() > kChangedLineBytesMax) return;
    const Json content = Json::parse(line, without_values)[1];
    contents[content.begin().key()].push_back(content.front());
  }
  if (prng.Below(2) == 0) AddPurge(contents, lines, prng);
  const auto report = VerifyLines(lines);
  if (!report) return verdict.Broken(kVerifyCounts, report.error());
  if (SummaryOf(*report) == SummaryOf(contents)) return;
  verdict.Broken(kVerifyCounts, SummaryOf(*report).dump() + " instead of " + SummaryOf(contents).dump());
}

}  // namespace metasrv::sim
