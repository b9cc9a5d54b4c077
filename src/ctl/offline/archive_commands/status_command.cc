#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "common/join.h"
#include "common/result.h"
#include "common/space_text.h"
#include "ctl/offline/archive_commands/commands.h"
#include "ctl/offline/archive_commands/lineage_view.h"
#include "ctl/offline/sources/open_archive.h"
#include "ctl/offline/sources/selection.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"

namespace metasrv::ctl {
namespace {

using StatusValue = nlohmann::ordered_json;

// A range of the log in which no point can be restored. Both bounds are exclusive.
struct Gap {
  archive::Mark after;
  archive::Mark before;
  const char* cause;
};

struct HistoryStatus {
  const archive::History* history;
  std::vector<Gap> gaps;  // the gaps before this history and within it
};
using ClusterStatus = std::vector<HistoryStatus>;

const char* DescribeStartReason(archive::Reason reason) {
  switch (reason) {
    case archive::Reason::kFirst: return "the cluster was new, restored, or had no archive";
    case archive::Reason::kGap: return "the leader had purged entries that were not archived";
    case archive::Reason::kDiverged: return "the leader's log does not continue the previous history";
    case archive::Reason::kRekey: return "the encryption key changed";
  }
  return "";
}

// `previous` is the end of the cluster's last interval so far. The function advances it to the end of `history`.
std::vector<Gap> GapsOf(const archive::History& history, std::optional<archive::Mark>& previous) {
  constexpr const char* kMissing = "log objects are missing";
  std::vector<Gap> gaps;
  for (const archive::Interval& interval : history.intervals) {
    const char* cause = &interval == &history.intervals.front() ? DescribeStartReason(history.id.reason) : kMissing;
    if (previous && previous->index < interval.from().index) gaps.push_back({*previous, interval.from(), cause});
    previous = interval.to;
  }
  if (const auto end = UnreachableEnd(history)) gaps.push_back({history.intervals.back().to, *end, kMissing});
  return gaps;
}

WallMillis EndTime(const ClusterStatus& cluster) {
  WallMillis end;
  for (const auto& [history, gaps] : cluster) {
    if (history->log_end) end = std::max(end, history->log_end->time);
    if (!history->intervals.empty()) end = std::max(end, history->intervals.back().to.time);
  }
  return end;
}

// Groups the histories by cluster. The cluster with the newest write comes last.
std::vector<ClusterStatus> ClustersOf(const archive::Catalog& catalog) {
  std::vector<ClusterStatus> clusters;
  std::optional<archive::Mark> previous;
  for (const archive::History& history : catalog.histories) {
    if (clusters.empty() || clusters.back().back().history->id.cluster != history.id.cluster) {
      clusters.emplace_back();
      previous.reset();
    }
    clusters.back().push_back({&history, GapsOf(history, previous)});
  }
  std::ranges::stable_sort(clusters, {}, EndTime);
  return clusters;
}

// Returns 0 if `time` is in the future, which happens when the cluster's clock is ahead.
std::uint64_t AgeMillis(WallMillis time, WallMillis now) { return now.value() - std::min(now, time).value(); }

void PrintHistory(const HistoryStatus& status, WallMillis now, std::ostream& out) {
  const archive::History& history = *status.history;
  const auto& key_id = history.id.key_id;
  out << "  History " << ShortName(history.id) << "\n    Began: " << DescribeStartReason(history.id.reason)
      << "\n    Encryption: " << (key_id ? "key " + archive::KeyIdText(*key_id) : "none")
      << "\n    Size: " << DescribeBytes(history.bytes) << " in " << history.objects << " objects\n";
  if (history.intervals.empty()) out << "    Restorable: nothing, because no full backup is complete\n";
  for (const archive::Interval& interval : history.intervals) {
    out << "    Restorable: " << PointText(interval.from()) << " to " << PointText(interval.to) << ", "
        << AgeText(AgeMillis(interval.to.time, now)) << " ago\n";
    for (const archive::FullBackup& full : interval.fulls) {
      out << "      Full backup: " << PointText(full.at) << ", state hash " << StateHashText(full.state_hash) << "\n";
    }
  }
  for (const Gap& gap : status.gaps) {
    out << "    Gap: " << PointText(gap.after) << " to " << PointText(gap.before) << ": " << gap.cause << "\n";
  }
}

StatusValue MarkJson(const archive::Mark& mark) { return PointJson(mark.index, mark.time); }

StatusValue IntervalJson(const archive::Interval& interval, WallMillis now) {
  StatusValue fulls = StatusValue::array();
  for (const archive::FullBackup& full : interval.fulls) {
    fulls.push_back(
        {{"at", MarkJson(full.at)}, {"state_hash", StateHashText(full.state_hash)}, {"object", NameOf(full)}});
  }
  return {{"from", MarkJson(interval.from())},
          {"to", MarkJson(interval.to)},
          {"age_ms", AgeMillis(interval.to.time, now)},
          {"full_backups", std::move(fulls)}};
}

StatusValue HistoryJson(const HistoryStatus& status, WallMillis now) {
  const archive::History& history = *status.history;
  StatusValue intervals = StatusValue::array();
  for (const archive::Interval& interval : history.intervals) intervals.push_back(IntervalJson(interval, now));
  StatusValue gaps = StatusValue::array();
  for (const Gap& gap : status.gaps) {
    gaps.push_back({{"after", MarkJson(gap.after)}, {"before", MarkJson(gap.before)}, {"cause", gap.cause}});
  }
  const auto& key_id = history.id.key_id;
  return {{"history", ShortName(history.id)},
          {"reason", ToString(history.id.reason)},
          {"key_id", key_id ? StatusValue(archive::KeyIdText(*key_id)) : StatusValue(nullptr)},
          {"objects", history.objects},
          {"bytes", history.bytes},
          {"intervals", std::move(intervals)},
          {"gaps", std::move(gaps)}};
}

std::uint64_t BytesOf(const archive::Catalog& catalog) {
  std::uint64_t bytes = 0;
  for (const archive::History& history : catalog.histories) bytes += history.bytes;
  return bytes;
}

// `end` is the interval that a restore without a target would choose, or null if such a restore would be refused.
void PrintArchive(const archive::Catalog& catalog, const archive::Interval* end, WallMillis now, std::ostream& out) {
  for (const ClusterStatus& cluster : ClustersOf(catalog)) {
    out << "Cluster " << ClusterText(cluster.front().history->id.cluster) << "\n";
    for (const HistoryStatus& history : cluster) PrintHistory(history, now, out);
  }
  out << LineageText(catalog) << "Size: " << DescribeBytes(BytesOf(catalog)) << "\n";
  if (catalog.foreign_objects > 0) out << "Foreign objects: " << catalog.foreign_objects << ", which are ignored\n";
  if (end == nullptr) return;
  out << "End: " << PointText(end->to) << " of history " << ShortName(end->history()) << ", "
      << AgeText(AgeMillis(end->to.time, now)) << " ago\n";
}

StatusValue ArchiveJson(const archive::Catalog& catalog, const archive::Interval* end, WallMillis now) {
  StatusValue clusters = StatusValue::array();
  for (const ClusterStatus& cluster : ClustersOf(catalog)) {
    StatusValue histories = StatusValue::array();
    for (const HistoryStatus& history : cluster) histories.push_back(HistoryJson(history, now));
    clusters.push_back(
        {{"cluster", ClusterText(cluster.front().history->id.cluster)}, {"histories", std::move(histories)}});
  }
  StatusValue last = nullptr;
  if (end != nullptr) {
    last = MarkJson(end->to);
    last["history"] = ShortName(end->history());
    last["age_ms"] = AgeMillis(end->to.time, now);
  }
  return {{"clusters", std::move(clusters)},
          {"lineage", LineageJson(catalog)},
          {"bytes", BytesOf(catalog)},
          {"foreign_objects", catalog.foreign_objects},
          {"end", std::move(last)}};
}

// The error of an ambiguous end lists the histories and points to this command, which has just printed them.
std::string WhyNoEnd(const archive::Catalog& catalog, const std::string& error) {
  const std::vector<const archive::Interval*> ends = FindIntervals(catalog, {});
  if (ends.size() < 2) return error;
  const auto name = [](const archive::Interval* end) { return ShortName(end->history()); };
  return "the histories " + JoinTexts(ends, ", ", name) + " end with different data. Choose one with --history";
}

}  // namespace

CommandResult Execute(const BackupStatusCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto opened, OpenArchive::Open(command.from, backends, terminal));
  const archive::Catalog& catalog = opened->catalog();
  const auto end = SelectInterval(catalog, {});
  if (command.json) {
    terminal.out << JsonLine(ArchiveJson(catalog, end.value_or(nullptr), terminal.clock.WallNow()));
  } else {
    PrintArchive(catalog, end.value_or(nullptr), terminal.clock.WallNow(), terminal.out);
  }
  if (end) return {};
  const auto is_empty = [](const archive::History& history) { return history.intervals.empty(); };
  if (std::ranges::all_of(catalog.histories, is_empty)) return std::unexpected(end.error());
  terminal.out.flush();
  terminal.err << "WARN: a restore needs more than the URL: " << WhyNoEnd(catalog, end.error()) << std::endl;
  return {};
}

}  // namespace metasrv::ctl
