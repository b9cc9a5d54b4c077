#include "sim/checkers/tools/timeline_check.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "ctl/offline/history/commands.h"
#include "ctl/offline/terminal/archive_texts.h"

namespace metasrv::sim {
namespace {

using Json = nlohmann::json;
using MaybeRecord = std::optional<meta::SeqV>;

constexpr std::uint64_t kSpanEntriesMax = 20;
constexpr std::size_t kRowShownBytes = 600;

Json JsonOfRecord(const MaybeRecord& record) {
  if (!record) return {};
  return {{"seq", record->seq()},
          {"expire_at_ms", record->meta().has_expire_at() ? Json(ModelExpiryMillis(*record)) : Json()},
          {"data", std::vector<unsigned char>(record->data().begin(), record->data().end())}};
}

Json JsonOfChange(const std::string& key, const MaybeRecord& before, const MaybeRecord& after) {
  const char* const kind = before ? "update" : "create";
  return {
      {"change", after ? kind : "delete"}, {"key", key}, {"old", JsonOfRecord(before)}, {"new", JsonOfRecord(after)}};
}

// Returns whether `found` has all members of `expected` with the same values, at any depth.
bool HasMembers(const Json& found, const Json& expected) {
  if (!expected.is_object()) return found == expected;
  for (const auto& [name, value] : expected.items()) {
    if (!found.contains(name) || !HasMembers(found.at(name), value)) return false;
  }
  return true;
}

// The tool lists links only for a prefix that names them.
bool IsListed(const std::string& key, const std::string& prefix) {
  return key.starts_with(prefix) && (!key.starts_with("__fd_cascade/") || prefix.starts_with("__fd_cascade"));
}

class TimelineCheck {
 public:
  TimelineCheck(const History& history, const ctl::SourceOptions& source, ToolMachine& machine, Verdict& verdict)
      : history_(history), source_{source, true}, machine_(machine), verdict_(verdict) {}

  void GetAt(const std::string& key, LogIndex at) { GetAt(key, at, Text(at)); }

  // Finds a late entry that changes a key, and runs `get --at` for that key with the time of the preceding entry.
  void GetAtTime(LogIndex first, LogIndex last) {
    for (LogIndex next = last; next > first; next = next.Prev()) {
      const std::uint64_t time = history_.At(next.Prev()).log_time;
      if (time <= history_.At(first).log_time) return;
      if (time == history_.At(next).log_time || history_.At(next).changes.empty()) continue;
      return GetAt(history_.At(next).changes.back().key, next.Prev(), ctl::TimeText(WallMillis(time)));
    }
  }

  void Diff(const std::string& prefix, LogIndex from, LogIndex to) {
    std::vector<Json> rows;
    for (const auto& [key, versions] : history_.versions()) {
      if (!IsListed(key, prefix)) continue;
      const MaybeRecord before = VisibleAt(key, from);
      const MaybeRecord after = VisibleAt(key, to);
      if (JsonOfRecord(before) != JsonOfRecord(after)) rows.push_back(JsonOfChange(key, before, after));
    }
    Expect("diff --from " + Text(from) + " --to " + Text(to),
           ctl::DiffCommand{source_, Text(from), Text(to), prefix, true}, rows);
  }

  void List(const std::optional<std::string>& key, const std::string& prefix, LogIndex since, LogIndex until) {
    std::vector<Json> rows;
    for (LogIndex index = since; index <= until; index = index.Next()) {
      for (const auto& [changed, before, after] : history_.At(index).changes) {
        if (key ? changed != *key : !IsListed(changed, prefix)) continue;
        Json& row = rows.emplace_back(JsonOfChange(changed, before, after));
        row["index"] = index.value();
        if (before && !after && !ModelVisible(*before, history_.At(index).log_time)) row["change"] = "expire";
      }
    }
    Expect("history --since " + Text(since) + " --until " + Text(until),
           ctl::HistoryCommand{source_, key, prefix, Text(since), Text(until), true}, rows);
  }

 private:
  static std::string Text(LogIndex index) { return std::to_string(index.value()); }

  void GetAt(const std::string& key, LogIndex at, const std::string& point) {
    Expect("get " + key + " --at " + point, ctl::GetAtCommand{source_, key, point, true},
           std::vector(1, JsonOfRecord(VisibleAt(key, at))));
  }

  [[nodiscard]] MaybeRecord VisibleAt(const std::string& key, LogIndex index) const {
    const MaybeRecord record = history_.RecordAt(key, index.Next());
    return record && ModelVisible(*record, history_.At(index).log_time) ? record : std::nullopt;
  }

  void Expect(const std::string& name, const auto& command, const std::vector<Json>& rows) {
    const auto broken = [&](const std::string& what) { verdict_.Broken(kPastIsShown, name + ": " + what); };
    static_cast<void>(machine_.TakeOutput());
    const auto done = ctl::Execute(command, machine_.backends(), machine_.terminal());
    if (!done) return broken(done.error());
    const std::vector<std::string> lines = machine_.TakeOutput();
    const auto [line, row] = std::ranges::mismatch(lines, rows, [](const std::string& text, const Json& expected) {
      return HasMembers(Json::parse(text), expected);
    });
    if (line == lines.end() && row == rows.end()) return;
    broken((line == lines.end() ? "nothing" : line->substr(0, kRowShownBytes)) + " instead of " +
           (row == rows.end() ? "nothing" : row->dump().substr(0, kRowShownBytes)));
  }

  const History& history_;
  const ctl::TimelineSource source_;
  ToolMachine& machine_;
  Verdict& verdict_;
};

}  // namespace

void CheckTimeline(const History& history, const ctl::SourceOptions& source, LogIndex first, LogIndex last,
                   ToolMachine& machine, Verdict& verdict) {
  if (first == last) return;
  Prng& random = machine.random();
  const LogIndex to(random.Between(first.value() + 1, last.value()));
  const LogIndex from(to.value() - random.Between(1, std::min(to.value() - first.value(), kSpanEntriesMax)));
  const std::vector<ModelChange>& changes = history.At(to).changes;
  const std::string key = changes.empty() ? "k/0" : changes[random.Below(changes.size())].key;
  const std::string prefix = random.Below(2) == 0 ? "" : key;
  TimelineCheck check(history, source, machine, verdict);
  // Times are tested only for backups. An archive refuses times that come from a wrong clock, and ArchiveCheck covers
  // its times.
  if (!source.url.contains("://")) check.GetAtTime(first, last);
  switch (random.Below(4)) {
    case 0: return check.GetAt(key, to);
    case 1: return check.Diff(prefix, from, to);
    case 2: return check.List(key, "", from.Next(), to);
    default: return check.List(std::nullopt, prefix, from.Next(), to);
  }
}

}  // namespace metasrv::sim
