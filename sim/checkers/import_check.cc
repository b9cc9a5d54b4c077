#include "sim/checkers/import_check.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "backup/replay.h"
#include "backup/verify.h"

namespace metasrv::sim {
namespace {

using BackupLines = std::vector<std::string>;

constexpr std::string_view kEntryBegin = R"(["raft_log",{"LogEntry")";
constexpr std::string_view kExpiryBegin = R"(["state_machine/0",{"Expire")";
constexpr std::string_view kRecordBegin = R"(["state_machine/0",{"GenericKV")";

// The lines of one kind, which follow each other.
std::ranges::subrange<BackupLines::iterator> LinesOf(BackupLines& lines, std::string_view begin) {
  const auto is_of_kind = [begin](const std::string& line) { return line.starts_with(begin); };
  const auto first = std::ranges::find_if(lines, is_of_kind);
  return {first, std::find_if_not(first, lines.end(), is_of_kind)};
}

// Requires: `lines` are not empty.
BackupLines::iterator DrawLine(std::ranges::subrange<BackupLines::iterator> lines, Prng& prng) {
  return lines.begin() + static_cast<std::ptrdiff_t>(prng.Below(lines.size()));
}

bool AddAll(const BackupLines& lines, auto& reader) {
  return std::ranges::all_of(lines, [&](const std::string& line) { return reader.Add(line).has_value(); });
}

bool IsImported(const BackupLines& lines) {
  backup::Replay replay;
  return AddAll(lines, replay);
}

// None: it is refused.
std::optional<std::uint64_t> CountFindings(const BackupLines& lines) {
  backup::Verifier verifier;
  if (!AddAll(lines, verifier)) return std::nullopt;
  const auto report = verifier.Finish(false);
  return report ? std::optional(report->findings_total) : std::nullopt;
}

// Each returns whether the damage goes unnoticed.

bool MissesGapInLog(BackupLines& lines, Prng& prng) {
  const auto entries = LinesOf(lines, kEntryBegin);
  if (entries.size() < 3) return false;
  lines.erase(DrawLine({entries.begin() + 1, entries.end() - 1}, prng));
  return IsImported(lines);
}

bool MissesRepeatedRecord(BackupLines& lines, Prng& prng) {
  const auto records = LinesOf(lines, kRecordBegin);
  if (records.empty()) return false;
  lines.push_back(std::string(*DrawLine(records, prng)));
  return IsImported(lines);
}

bool MissesLostExpiry(BackupLines& lines, Prng& prng) {
  const auto expiries = LinesOf(lines, kExpiryBegin);
  if (expiries.empty()) return false;
  const auto before = CountFindings(lines);
  lines.erase(DrawLine(expiries, prng));
  return CountFindings(lines) == before;
}

bool MissesCutEnd(BackupLines& lines, Prng& /*prng*/) {
  const auto records = LinesOf(lines, kRecordBegin);
  if (LinesOf(lines, kExpiryBegin).empty()) return false;
  const auto before = CountFindings(lines);
  lines.erase(records.begin(), records.end());
  return CountFindings(lines) == before;
}

}  // namespace

void CheckDamageIsNoticed(std::vector<std::string> lines, Prng& prng, Verdict& verdict) {
  constexpr std::array<std::pair<bool (*)(BackupLines&, Prng&), const char*>, 4> kDamages = {{
      {MissesGapInLog, "an entry is missing"},
      {MissesRepeatedRecord, "a record comes twice"},
      {MissesLostExpiry, "an expiry is missing"},
      {MissesCutEnd, "the records of all expiries are missing"},
  }};
  const auto& [misses, what] = kDamages[prng.Below(kDamages.size())];
  if (misses(lines, prng)) verdict.Broken(kDamagedBackupsAreNoticed, what);
}

void CheckReplay(std::vector<std::string> lines, const History& history, Prng& prng, Verdict& verdict) {
  if (const auto records = LinesOf(lines, kRecordBegin); !records.empty()) {
    std::iter_swap(records.begin(), DrawLine(records, prng));
  }
  backup::Replay replay;
  if (!AddAll(lines, replay) || !replay.Finish()) return verdict.Broken(kReplayIsHistory, "the backup is refused");
  std::optional<LogId> last;
  std::vector<std::pair<std::string, meta::SeqV>> records;
  backup::Exporter replayed = replay.Lines();
  while (auto record = replayed.NextRecord()) {
    if (const auto* entry = std::get_if<backup::EntryLine>(&*record)) last = entry->entry.id;
    if (auto* kv = std::get_if<backup::KvLine>(&*record)) records.emplace_back(kv->key, std::move(kv->record));
  }
  if (!last || last->index < history.begin() || last->index >= history.end()) return;
  if (history.At(last->index).id != *last) return;
  const auto same = [](const auto& a, const auto& b) { return a.first == b.first && SameRecord(a.second, b.second); };
  if (std::ranges::equal(records, history.ListAt("", last->index.Next()), same)) return;
  verdict.Broken(kReplayIsHistory, "the records after " + ToString(*last) + " differ");
}

}  // namespace metasrv::sim
