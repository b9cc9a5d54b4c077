#include "sim/checkers/tools/saved_backups.h"

#include <array>
#include <bit>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <ranges>

namespace metasrv::sim {
namespace {

using Json = nlohmann::json;  // Sorts the members of an object, which changes their order.

Json LineOf(const char* tree, const char* variant, Json key, Json value) {
  return Json::array({tree, {{variant, {{"key", std::move(key)}, {"value", std::move(value)}}}}});
}

// Converts the lines to data version V003 (export-format.md §5), in which the purged id comes after the log entries.
std::vector<Json> AsV003(const std::vector<Json>& lines) {
  std::vector<Json> older;
  std::vector<Json> last;
  for (Json line : lines) {
    const std::string variant = line[1].begin().key();
    const Json content = line[1].front();
    if (content.is_null()) continue;
    if (variant == "DataHeader") line[1][variant]["value"] = {{"version", "V003"}, {"cleaning", false}};
    if (variant == "NodeId") line = LineOf("raft_state", "RaftStateKV", "Id", {{"NodeId", content}});
    if (variant == "Vote") line = LineOf("raft_state", "RaftStateKV", "HardState", {{"HardState", content}});
    if (variant == "Committed") line = LineOf("raft_state", "RaftStateKV", "Committed", {{"Committed", content}});
    if (variant == "LogEntry") line = LineOf("raft_log", "Logs", content["log_id"]["index"], content);
    if (variant == "Purged") line = LineOf("raft_log", "LogMeta", "LastPurged", {{"LogId", content}});
    (variant == "Purged" ? last : older).push_back(std::move(line));
  }
  older.insert(older.end(), last.begin(), last.end());
  older.push_back(LineOf("raft_state", "RaftStateKV", "StateMachineId", {{"StateMachineId", {0, 0}}}));
  older.push_back(LineOf("state_machine/0", "StateMachineMeta", "Initialized", {{"Bool", true}}));
  return older;
}

// Requires: `text` is UTF-8.
std::string AsUtf16(const std::string& text, bool is_big_endian) {
  std::string bytes;
  const auto add = [&](std::uint32_t unit) {
    bytes +=
        {static_cast<char>(is_big_endian ? unit >> 8U : unit), static_cast<char>(is_big_endian ? unit : unit >> 8U)};
  };
  for (std::size_t at = 0; at < text.size();) {
    const auto first = static_cast<unsigned char>(text[at++]);
    const int length = std::countl_one(first);
    std::uint32_t code = first & (0xFFU >> length);
    for (int more = 1; more < length; ++more) code = code << 6U | (static_cast<unsigned char>(text[at++]) & 0x3FU);
    if (code > 0xFFFF) add(0xD800 + ((code - 0x10000) >> 10U));
    add(code > 0xFFFF ? 0xDC00 + (code & 0x3FFU) : code);
  }
  return bytes;
}

// Joins the lines that do not contain `without`.
std::string Joined(const std::vector<std::string>& lines, std::string_view without = "\n") {
  std::string text;
  for (const std::string& line : lines) {
    if (!line.contains(without)) text += line + "\n";
  }
  return text;
}

// Pairs `text` with a malformed value of --initial-cluster (metactl.md §6.4).
BadInput WithBadMember(const std::string& text, Prng& prng) {
  constexpr std::array<std::pair<const char*, const char*>, 11> kMembers = {{
      {"new1:28004", "invalid peer str"},
      {"=new1:28004", "empty string"},
      {"1x=new1:28004", "invalid digit"},
      {"18446744073709551616=new1:28004", "too large"},
      {"1=a:1,b:2,c:3", "require 1 or 2 addresses"},
      {"1=new1", "invalid peer raft addr"},
      {"1=new1:65536", "invalid peer raft addr"},
      {"1=[]:28004", "invalid peer raft addr"},
      {"1=[::1:28004", "invalid peer raft addr"},
      {"1=[: :]:28004", "invalid peer raft addr"},
      {"1=new\x7f:28004", "invalid peer raft addr"},
  }};
  const auto& [member, error_text] = kMembers[prng.Below(kMembers.size())];
  return {text, error_text, member};
}

}  // namespace

BadInput DrawBadInput(const std::vector<std::string>& lines, Prng& prng) {
  using namespace std::string_literals;
  const std::string text = Joined(lines);
  const std::string header = lines.front() + "\n";
  const std::string utf16 = AsUtf16("\xEF\xBB\xBF" + header, false);
  const std::string next_line = "(line " + std::to_string(lines.size() + 1) + ", column ";
  const std::string id = R"({"leader_id":{"term":1,"node_id":1},"index":5})";
  std::vector<BadInput> inputs = {
      WithBadMember(header, prng),
      WithBadMember(header, prng),
      {"", "no data found"},
      {text + lines.back().substr(0, lines.back().size() - 1), next_line},
      {header + R"(["raft_log",{"Purged":)" + id + "}]\n", "what is between them is lost"},
      {utf16 + "[", "it was cut short"},
      {utf16 + "[\0\0\xD8"s, "stands alone"},
      {utf16 + "[\0\0\xDC[\0"s, "again as UTF-8"},
      {.text = header, .error_text = "holds nothing"},
      {.text = header + R"(["raft_log",{"Committed":)" + id + "}]\n", .error_text = "the log ends before"},
  };
  if (text.contains(R"({"GenericKV":)")) {
    inputs.push_back({.text = Joined(lines, R"({"Sequences":)"), .error_text = "no `Sequences`"});
    for (const char* first_lost : {R"("key":"LastMembership")", R"({"Nodes":)"}) {
      const std::size_t at = text.find(first_lost);
      if (at == std::string::npos) continue;
      inputs.push_back({.text = text.substr(0, text.rfind('\n', at) + 1), .error_text = "the state ends before"});
    }
  }
  return inputs[prng.Below(inputs.size())];
}

std::vector<std::string> Respelled(const std::vector<std::string>& lines, Prng& prng) {
  std::vector<Json> parsed;
  for (const std::string& line : lines) {
    const Json& content = parsed.emplace_back(Json::parse(line))[1].front();
    const bool may_repeat = line.starts_with(R"(["raft_log")") && !content.contains("log_id");
    if (may_repeat && prng.Below(4) == 0) parsed.push_back(Json(parsed.back()));
  }
  if (prng.Below(2) == 0) parsed = AsV003(parsed);
  const bool escapes = prng.Below(2) == 0;
  std::vector<std::string> respelled;
  respelled.reserve(parsed.size());
  for (const Json& line : parsed) respelled.push_back(" " + line.dump(-1, ' ', escapes));
  return respelled;
}

std::vector<std::string> WithOldExpiries(std::vector<std::string> lines, Prng& prng) {
  std::map<std::uint64_t, std::string*> expiries;  // by seq
  for (std::string& line : lines) {
    if (line.contains(R"(",{"Expire":)")) expiries[Json::parse(line)[1]["Expire"]["key"]["seq"]] = &line;
  }
  const std::string member = R"("value":{"seq":)";
  for (const auto& [seq, line] : expiries | std::views::take(prng.Below(expiries.size() + 1))) {
    line->replace(line->find(member) + member.size(), std::to_string(seq).size(), "1");
  }
  return lines;
}

std::string SavedText(const std::vector<std::string>& lines, Prng& prng) {
  const std::string line_end = prng.Below(2) == 0 ? "\n" : "\r\n";
  const std::uint64_t encoding = prng.Below(4);
  std::string text = prng.Below(2) == 0 || encoding >= 2 ? "\xEF\xBB\xBF" : "";
  for (const std::string& line : lines) text += line + line_end;
  const std::uint64_t ending = prng.Below(3);
  if (ending == 1) text.resize(text.size() - line_end.size());
  if (ending == 2) text += line_end + " \t";
  return encoding < 2 ? text : AsUtf16(text, encoding == 3);
}

}  // namespace metasrv::sim
