#include "archive/names.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace metasrv::archive {
namespace {

constexpr std::array<std::string_view, 4> kReasons = {"first", "gap", "diverged", "rekey"};
constexpr int kHex = 16;
constexpr int kDecimal = 10;
constexpr std::size_t kSortableDigits = 20;

std::string Digits(std::uint64_t number, int base, std::size_t width) {
  std::array<char, kSortableDigits> digits{};
  const std::string text(digits.data(), std::to_chars(digits.begin(), digits.end(), number, base).ptr);
  return std::string(width - std::min(width, text.size()), '0') + text;
}

std::string Sortable(std::uint64_t number) { return Digits(number, kDecimal, kSortableDigits); }
std::string Hex64(std::uint64_t number) { return Digits(number, kHex, 16); }
std::string Hex32(std::uint32_t number) { return Digits(number, kHex, 8); }

std::string Suffix(const HistoryId& history, std::string_view kind) {
  return "." + std::string(kind) + (history.key_id ? ".zst.enc" : ".zst");
}

std::string TimeTermSeq(const Mark& mark) {
  return Digits(mark.time.value(), kDecimal, 13) + "-" + std::to_string(mark.term.value()) + "-" +
         std::to_string(mark.seq);
}

std::string StemOf(const FullBackup& full) {
  return FullPrefixOf(full.history) + Sortable(full.at.index.value()) + "-" + TimeTermSeq(full.at) + "-" +
         Hex64(full.state_hash) + "-" + Hex64(full.tag);
}

// Reads the fields of a name without validating them. To validate, each parser formats its result again and compares it
// with the name.
class Fields {
 public:
  explicit Fields(std::string_view name) : rest_(name) {}

  std::string_view Word() {
    const std::size_t size = std::min(rest_.find_first_of("-/."), rest_.size());
    const std::string_view word = rest_.substr(0, size);
    is_folder_end_ = rest_.substr(size).starts_with('/');
    rest_.remove_prefix(std::min(size + 1, rest_.size()));
    return word;
  }

  std::uint64_t Number(int base) {
    const std::string_view word = Word();
    std::uint64_t number = 0;
    std::from_chars(word.begin(), word.end(), number, base);
    return number;
  }

  HistoryId History() {
    HistoryId history;
    history.cluster = ClusterId(Number(kHex));
    history.ordinal = static_cast<std::uint32_t>(Number(kDecimal));
    history.tag = static_cast<std::uint32_t>(Number(kHex));
    const auto* reason = std::ranges::find(kReasons, Word());
    if (reason != kReasons.end()) history.reason = static_cast<Reason>(reason - kReasons.begin());
    if (!is_folder_end_) history.key_id = static_cast<std::uint32_t>(Number(kHex));
    return history;
  }

  Mark MarkAt(LogIndex index) {
    const WallMillis time(Number(kDecimal));
    const Term term(Number(kDecimal));
    return {index, term, time, Number(kDecimal)};
  }

 private:
  std::string_view rest_;
  bool is_folder_end_ = false;
};

FullBackup FullBackupOf(std::string_view name) {
  Fields fields(name);
  FullBackup full;
  full.history = fields.History();
  fields.Word();
  full.at = fields.MarkAt(LogIndex(fields.Number(kDecimal)));
  full.state_hash = fields.Number(kHex);
  full.tag = fields.Number(kHex);
  full.is_json = fields.Word() == "jsonl";
  return full;
}

// Rejects the largest index, because readers compute the next index, which would overflow.
bool IsUsable(LogIndex index) { return index.value() < UINT64_MAX; }

}  // namespace

std::string_view ToString(Reason reason) { return kReasons.at(static_cast<std::size_t>(reason)); }
std::string ShortName(const HistoryId& history) { return Hex32(history.tag); }
std::string KeyIdText(std::uint32_t key_id) { return Hex32(key_id); }

std::string PrefixOf(ClusterId cluster) { return Hex64(cluster.value()) + "/"; }

std::string PrefixOf(const HistoryId& history) {
  return PrefixOf(history.cluster) + Digits(history.ordinal, kDecimal, 10) + "-" + Hex32(history.tag) + "-" +
         std::string(ToString(history.reason)) + (history.key_id ? "-" + Hex32(*history.key_id) : "") + "/";
}

std::string OriginPrefixOf(ClusterId cluster) { return PrefixOf(cluster) + "0000000000-origin/"; }
std::string FullPrefixOf(const HistoryId& history) { return PrefixOf(history) + "full/"; }
std::string TombstoneOf(const HistoryId& history) { return PrefixOf(history) + "deleted"; }

std::string LogPrefixOf(const HistoryId& history, Tier tier) {
  return PrefixOf(history) + (tier == Tier::kRecent ? "log/recent/" : tier == Tier::kMerged ? "log/merged/" : "log/0");
}

// The index is split into nested folders, so that no folder holds more than 1,000 indexes or subfolders.
std::string LogListingStart(const HistoryId& history, Tier tier, LogIndex index) {
  const std::string digits = Sortable(index.value());
  if (tier == Tier::kFlat) return PrefixOf(history) + "log/" + digits;
  return LogPrefixOf(history, tier) + digits.substr(0, 11) + "/" + digits.substr(11, 3) + "/" + digits.substr(14, 3) +
         "/" + digits;
}

std::string NameOf(const Origin& origin) {
  const std::string stem =
      OriginPrefixOf(origin.cluster) + Digits(origin.time.value(), kDecimal, 13) + "-" + std::to_string(origin.seq);
  if (!origin.parent) return stem + ".origin";
  const auto& [cluster, history, index] = *origin.parent;
  return stem + "-" + Hex64(cluster.value()) + "-" + Hex32(history) + "-" + std::to_string(index.value()) + ".origin";
}

std::string NameOf(const Replacement& replacement) {
  return OriginPrefixOf(replacement.cluster) + Digits(replacement.time.value(), kDecimal, 13) + "-" +
         std::to_string(replacement.seq) + "-" + std::to_string(replacement.ordinal) + ".replacement";
}

std::string NameOf(const LogObject& log) {
  const std::string stored_at = log.tier == Tier::kMerged ? "-" + std::to_string(log.stored_at.value()) : "";
  return LogListingStart(log.history, log.tier, log.last.index) + "-" + std::to_string(log.first.value()) + "-" +
         TimeTermSeq(log.last) + "-" + Hex64(log.tag) + stored_at + Suffix(log.history, "log");
}

std::string NameOf(const FullBackup& full) {
  return StemOf(full) + Suffix(full.history, full.is_json ? "jsonl" : "rows");
}
std::string RequestsNameOf(const FullBackup& full) { return StemOf(full) + Suffix(full.history, "requests"); }

std::optional<HistoryId> ParseHistory(std::string_view name) {
  const HistoryId history = Fields(name).History();
  return name.starts_with(PrefixOf(history)) ? std::optional(history) : std::nullopt;
}

std::optional<ClusterId> ParseCluster(std::string_view name) {
  const ClusterId cluster(Fields(name).Number(kHex));
  return name.starts_with(PrefixOf(cluster)) ? std::optional(cluster) : std::nullopt;
}

std::optional<Origin> ParseOriginName(std::string_view name) {
  Fields fields(name);
  Origin origin;
  origin.cluster = ClusterId(fields.Number(kHex));
  fields.Word();
  fields.Word();
  origin.time = WallMillis(fields.Number(kDecimal));
  origin.seq = fields.Number(kDecimal);
  if (NameOf(origin) == name) return origin;
  origin.parent = {ClusterId(fields.Number(kHex)), static_cast<std::uint32_t>(fields.Number(kHex)),
                   LogIndex(fields.Number(kDecimal))};
  return NameOf(origin) == name ? std::optional(origin) : std::nullopt;
}

std::optional<Replacement> ParseReplacementName(std::string_view name) {
  Fields fields(name);
  const ClusterId cluster(fields.Number(kHex));
  fields.Word();
  fields.Word();
  const Replacement replacement{cluster, WallMillis(fields.Number(kDecimal)), fields.Number(kDecimal),
                                static_cast<std::uint32_t>(fields.Number(kDecimal))};
  return NameOf(replacement) == name ? std::optional(replacement) : std::nullopt;
}

std::optional<LogObject> ParseLogName(std::string_view name) {
  LogObject log;
  log.history = Fields(name).History();
  const std::size_t folders_end = name.rfind('/') + 1;
  const std::string_view folders = name.substr(0, folders_end);
  log.tier = folders.ends_with("/log/") ? Tier::kFlat : folders.contains("/merged/") ? Tier::kMerged : Tier::kRecent;
  Fields fields(name.substr(folders_end));
  const LogIndex last(fields.Number(kDecimal));
  log.first = LogIndex(fields.Number(kDecimal));
  log.last = fields.MarkAt(last);
  log.tag = fields.Number(kHex);
  if (log.tier == Tier::kMerged) log.stored_at = WallMillis(fields.Number(kDecimal));
  return IsUsable(last) && log.first <= last && NameOf(log) == name ? std::optional(log) : std::nullopt;
}

std::optional<FullBackup> ParseFullName(std::string_view name) {
  const FullBackup full = FullBackupOf(name);
  return IsUsable(full.at.index) && NameOf(full) == name ? std::optional(full) : std::nullopt;
}

std::optional<FullBackup> ParseRequestsName(std::string_view name) {
  const FullBackup full = FullBackupOf(name);
  return RequestsNameOf(full) == name ? std::optional(full) : std::nullopt;
}

}  // namespace metasrv::archive
