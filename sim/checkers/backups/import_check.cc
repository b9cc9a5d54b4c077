#include "sim/checkers/backups/import_check.h"

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "sim/storage/disk_image.h"

namespace metasrv::sim {
namespace {

using BackupLines = std::vector<std::string>;
using Json = nlohmann::json;

constexpr std::size_t kLineHeadBytes = 70;  // The kind of a line shows within this many first bytes.
constexpr std::size_t kShortLineBytes = 4096;
// The number of corruptions to try if all lines are shorter than kShortLineBytes. Other backups get one.
constexpr int kCorruptionsPerSmallBackup = 4;
constexpr std::string_view kEntryBegin = R"(["raft_log",{"LogEntry")";
constexpr std::string_view kExpiryBegin = R"(["state_machine/0",{"Expire")";
constexpr std::string_view kRecordBegin = R"(["state_machine/0",{"GenericKV")";

// Returns the first run of consecutive lines that start with `begin`.
std::ranges::subrange<BackupLines::iterator> LinesOf(BackupLines& lines, std::string_view begin) {
  const auto is_of_kind = [begin](const std::string& line) { return line.starts_with(begin); };
  const auto first = std::ranges::find_if(lines, is_of_kind);
  return {first, std::find_if_not(first, lines.end(), is_of_kind)};
}

// The command that must detect a corruption.
enum class DetectedBy : std::uint8_t { kImport, kVerify };
using Edit = std::function<void(BackupLines& lines, BackupLines::iterator line)>;
// One way to corrupt a backup, and the error that it must cause.
struct BackupCorruption {
  std::string_view line_marker;  // Selects the lines that `edit` may be applied to.
  Edit edit;
  DetectedBy detected_by;
  std::string_view error_text;  // Must be part of the reported error.
};

Edit SetValue(const char* pointer, const Json& value) {
  return [=](BackupLines& /*lines*/, BackupLines::iterator line) {
    Json json = Json::parse(*line);
    json[Json::json_pointer(pointer)] = value;
    *line = json.dump();
  };
}

Edit ReplaceText(std::string_view text, std::string_view replacement) {
  return [=](BackupLines& /*lines*/, BackupLines::iterator line) {
    line->replace(line->find(text), text.size(), replacement);
  };
}

// Returns an edit that appends a copy of the line to the backup, and applies `edit`, if any, to the copy.
Edit InCopy(const Edit& edit) {
  return [=](BackupLines& lines, BackupLines::iterator line) {
    lines.push_back(std::string(*line));
    if (edit) edit(lines, lines.end() - 1);
  };
}

void Repeat(BackupLines& lines, BackupLines::iterator line) { lines.insert(line, std::string(*line)); }
void AddRecordsWithoutSeq(BackupLines& lines, BackupLines::iterator /*line*/) {
  for (char key = 'a'; key <= 'z'; ++key) {
    lines.push_back(std::string(kRecordBegin) + R"(:{"key":"~)" + key + R"(","value":{"seq":0,"data":[]}}}])");
  }
}
void MoveToEnd(BackupLines& lines, BackupLines::iterator /*line*/) {
  const auto last_expiry = LinesOf(lines, kExpiryBegin).end() - 1;
  std::rotate(last_expiry, last_expiry + 1, lines.end());
}
void EraseLine(BackupLines& lines, BackupLines::iterator line) { lines.erase(line); }
void EraseSecondEntry(BackupLines& lines, BackupLines::iterator /*line*/) {
  lines.erase(LinesOf(lines, kEntryBegin).begin() + 1);
}
void EraseRecords(BackupLines& lines, BackupLines::iterator /*line*/) {
  lines.erase(LinesOf(lines, kRecordBegin).begin(), lines.end());
}
void CutLine(BackupLines& /*lines*/, BackupLines::iterator line) { line->resize(line->size() / 2); }
void SwapRecords(BackupLines& lines, BackupLines::iterator /*line*/) {
  std::iter_swap(LinesOf(lines, kRecordBegin).begin(), lines.end() - 1);
}

const std::vector<BackupCorruption>& BackupCorruptions() {
  using enum DetectedBy;
  constexpr std::string_view kHeader = "DataHeader";
  constexpr std::string_view kVote = R"({"Vote":{)";
  constexpr std::string_view kCommitted = R"({"Committed":{)";
  constexpr std::string_view kApplied = R"("key":"LastApplied")";
  constexpr std::string_view kMembers = R"("key":"LastMembership")";
  constexpr const char* kFirstConfig = "/1/StateMachineMeta/value/Membership/membership/configs/0";
  constexpr std::uint64_t kFar = std::uint64_t{1} << 40U;
  static const std::vector<BackupCorruption> kCorruptions = {
      {kHeader, SetValue("/1/DataHeader/value/version", "V001"), kImport, "invalid data version"},
      {kHeader, SetValue("/1/DataHeader/key", "other"), kImport, "has the key `other`"},
      {kHeader, SetValue("/1", {{"NodeId", 1}}), kImport, "instead of DataHeader"},
      {kHeader, EraseLine, kImport, "invalid data version"},
      {kVote, InCopy(SetValue("/1/Vote/leader_id/term", 0)), kImport, "smaller than an earlier one"},
      {kVote, SetValue("/1/Vote/leader_id/term", 0), kVerify, "the vote is of term 0"},
      {kVote, SetValue("/1/Vote/committed", 1), kImport, "(line "},
      {kCommitted, InCopy(SetValue("/1/Committed/leader_id/term", 0)), kImport, "committed goes back"},
      {kCommitted, SetValue("/1/Committed/leader_id/term", kFar), kVerify, "beyond everything"},
      {kEntryBegin, EraseSecondEntry, kImport, "not consecutive"},
      {kEntryBegin, SetValue("/1/LogEntry/log_id/index", UINT64_MAX), kImport, "the greatest there is"},
      {kEntryBegin, Repeat, kImport, "not consecutive"},
      {kEntryBegin, SetValue("/1/LogEntry/payload", "Other"), kImport, "unknown variant"},
      {kEntryBegin, SetValue("/0", "state_machine/0"), kImport, "does not contain LogEntry"},
      {kEntryBegin, CutLine, kImport, "(line "},
      {R"({"Sequences":)", SetValue("/1/Sequences/value", 1), kVerify, "above the last sequence number"},
      {kApplied, SetValue("/1/StateMachineMeta/value/LogId/index", kFar), kVerify, "the state is ahead of the log"},
      {kApplied, SetValue("/1/StateMachineMeta/key", "Other"), kImport, "unknown variant `Other`"},
      {kApplied, SetValue("/1/StateMachineMeta/value/LogId/leader_id/node_id", kFar), kVerify, "but the log has"},
      {kApplied, EraseLine, kVerify, "no LastApplied"},
      {kMembers, SetValue("/1/StateMachineMeta/value/Membership/log_id/leader_id/term", kFar), kVerify,
       "which is not applied"},
      {kMembers, EraseLine, kVerify, "no members"},
      {kMembers, SetValue(kFirstConfig, Json::array()), kVerify, "a voter set of the membership is empty"},
      {kMembers, SetValue(kFirstConfig, Json::array({77})), kVerify, "voter 77 is not a member"},
      {R"({"Nodes":)", SetValue("/1/Nodes/value/endpoint/port", 65536), kImport, "(line "},
      {kExpiryBegin, MoveToEnd, kVerify, "comes after the records"},
      {kRecordBegin, Repeat, kImport, "duplicate key"},
      {kRecordBegin, AddRecordsWithoutSeq, kVerify, "20 findings are shown"},
      {kExpiryBegin, EraseLine, kVerify, "has no expiry entry"},
      {kExpiryBegin, EraseRecords, kVerify, "has no record"},
      {kExpiryBegin, SetValue("/1/Expire/value/key", "other"), kVerify, "has no record"},
      {kExpiryBegin, InCopy({}), kImport, "duplicate expiry entry"},
      {kRecordBegin, InCopy({}), kImport, "duplicate key"},
      {kRecordBegin, ReplaceText("}}]", "}}] x"), kImport, "trailing characters"},
      {kRecordBegin, SwapRecords, kVerify, "does not follow key"},
      {kRecordBegin, SetValue("/0", "raft_log"), kImport, "cannot contain GenericKV"},
      {kRecordBegin, SetValue("/2", 0), kImport, "a line has two elements"},
      {kRecordBegin, SetValue("/1/Other", 0), kImport, "(line "},
      {kRecordBegin, SetValue("/1/GenericKV/later", Json::array({-2.5, "é€😀"})), kImport, "unknown field `later`"},
      {kRecordBegin, SetValue("/1/GenericKV/value/meta/later", 1), kImport, "unknown field `later`"},
      {kRecordBegin, SetValue("/1/GenericKV/value/seq", 0), kVerify, "has seq 0"},
      {kRecordBegin, SetValue("/1/GenericKV/value/seq", -1), kImport, "(line "},
      {kRecordBegin, SetValue("/1/GenericKV/value/data", Json::array({255, 256})), kImport, "(line "},
      {kRecordBegin, ReplaceText(R"("key":)", R"("name":)"), kImport, "missing field `key`"},
      {kRecordBegin, ReplaceText(R"("key":)", R"("key":"a","key":)"), kImport, "duplicate field"},
      {kRecordBegin, ReplaceText(R"("key":")", "\"key\":\"\xFF"), kImport, ", column 41)"},
      {kRecordBegin, ReplaceText(R"("key":")", "\"key\":\"\x1F"), kImport, ", column 41)"},
      {kRecordBegin, ReplaceText("[\"state", "[] [\"state"), kImport, "(line "},
  };
  return kCorruptions;
}

// Imports or verifies `lines`, and returns the import's error or the findings of `verify` as text.
std::string ReportedErrors(const BackupLines& lines, DetectedBy detected_by) {
  if (detected_by == DetectedBy::kImport) {
    const auto image = ImportLines(lines);
    return image ? "" : image.error();
  }
  const auto report = VerifyLines(lines);
  if (!report) return report.error();
  return AnomaliesOf(*report) + std::to_string(report->findings.size()) + " findings are shown";
}

void CheckCorruption(BackupLines lines, const BackupCorruption& corruption, Prng& prng, Verdict& verdict) {
  std::vector<BackupLines::iterator> candidates;
  for (auto line = lines.begin(); line != lines.end(); ++line) {
    if (std::string_view(*line).substr(0, kLineHeadBytes).contains(corruption.line_marker)) candidates.push_back(line);
  }
  if (candidates.empty()) return;
  corruption.edit(lines, candidates[prng.Below(candidates.size())]);
  const std::string errors = ReportedErrors(lines, corruption.detected_by);
  if (errors.contains(corruption.error_text)) return;
  verdict.Broken(kCorruptBackupsAreDetected, "\"" + std::string(corruption.error_text) + "\" is missing in: " + errors);
}

}  // namespace

void CheckCorruptionIsDetected(std::vector<std::string> lines, Prng& prng, Verdict& verdict) {
  if (LinesOf(lines, kEntryBegin).size() < 3 || LinesOf(lines, kRecordBegin).size() < 2) return;
  const auto is_short = [](const std::string& line) { return line.size() < kShortLineBytes; };
  for (int left = std::ranges::all_of(lines, is_short) ? kCorruptionsPerSmallBackup : 1; left > 0; --left) {
    CheckCorruption(lines, BackupCorruptions()[prng.Below(BackupCorruptions().size())], prng, verdict);
  }
}

}  // namespace metasrv::sim
