#include "ctl/offline/sources/selection.h"

#include <algorithm>
#include <vector>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/terminal/archive_texts.h"

namespace metasrv::ctl {
namespace {

using Intervals = std::vector<const archive::Interval*>;

constexpr std::size_t kHistoryDigits = 8;

std::expected<std::uint32_t, std::string> ParseHistoryTag(const std::string& text) {
  const auto tag = ParseNumber<std::uint32_t>(text, 16);
  if (tag && text.size() == kHistoryDigits) return *tag;
  return std::unexpected("invalid --history '" + text + "': give the 8 hexadecimal digits that `backup status` prints");
}

std::string IntervalLines(const Intervals& intervals) {
  std::string text;
  for (const archive::Interval* interval : intervals) {
    text += "\n  cluster " + ClusterText(interval->history().cluster) + ", " + IntervalText(*interval);
  }
  return text;
}

std::string WhyOutside(const Intervals& intervals, const archive::Target& target, std::string flag) {
  const auto ends_before = [&](const archive::Interval* interval) {
    return target.time ? interval->to.time < *target.time : interval->to.index < *target.index;
  };
  const bool is_replay_target = flag.empty();
  if (is_replay_target) flag = target.time ? "--to-time" : "--to-index";
  const std::string restorable = ". Restorable:" + IntervalLines(intervals) + "\n";
  if (std::ranges::all_of(intervals, ends_before)) {
    return " is after the last archived entry" + restorable +
           (is_replay_target ? "Omit " + flag + " to get all that the archive has."
                             : "A new entry takes a few seconds to get there.");
  }
  const char* where =
      std::ranges::none_of(intervals, ends_before) ? " is before the oldest full backup" : " is in a gap";
  return where + restorable + "Choose " + flag + " within one of these intervals.";
}

std::expected<void, std::string> CheckEndIsReached(const archive::Catalog& catalog, const archive::Interval& interval,
                                                   const std::string& flag) {
  const auto history = std::ranges::find(catalog.histories, interval.history(), &archive::History::id);
  const auto end = UnreachableEnd(*history);
  if (!end) return {};
  const std::string name = ShortName(history->id);
  return std::unexpected("history " + name + " goes on to " + PointText(*end) + ", but the log object after " +
                         PointText(interval.to) + " is missing. Put it back, or accept the loss with --history " +
                         name + " " + (flag.empty() ? "--to-index" : flag) + " " +
                         std::to_string(interval.to.index.value()));
}

}  // namespace

std::expected<std::optional<std::uint32_t>, std::string> HistoryOf(const SourceOptions& source,
                                                                   const archive::Catalog& catalog) {
  if (!source.history) return std::nullopt;
  ASSIGN_OR_RETURN(const std::uint32_t tag, ParseHistoryTag(*source.history));
  std::string names;
  for (const archive::History& history : catalog.histories) {
    if (history.id.tag == tag) return tag;
    names += (names.empty() ? "" : ", ") + ShortName(history.id);
  }
  return std::unexpected("--history names none of the archive's histories: " + names);
}

Intervals IntervalsOf(const archive::Catalog& catalog, const std::optional<std::uint32_t>& tag) {
  Intervals intervals;
  for (const archive::History& history : catalog.histories) {
    if (tag && *tag != history.id.tag) continue;
    for (const archive::Interval& interval : history.intervals) intervals.push_back(&interval);
  }
  std::ranges::stable_sort(intervals, {}, [](const archive::Interval* interval) { return interval->from().time; });
  return intervals;
}

std::expected<const archive::Interval*, std::string> SelectInterval(const archive::Catalog& catalog,
                                                                    const Point& point) {
  const archive::Target& target = point.target;
  const std::string& flag = point.flag;
  const Intervals all = IntervalsOf(catalog, target.history);
  if (all.empty()) {
    return std::unexpected(std::string(target.history ? "this history" : "the archive") +
                           " has no complete full backup, so nothing can be restored from it. If the cluster runs, "
                           "wait for its first one");
  }
  const bool is_end = point.is_end();
  Intervals found = FindIntervals(catalog, target);
  if (found.empty() && is_end) found = all;
  if (found.empty()) return std::unexpected(point.Text() + WhyOutside(all, target, flag));
  if (found.front()->history() != found.back()->history()) {
    return std::unexpected(point.Text() + " is ambiguous: these histories have different data there." +
                           IntervalLines(found) + "\nChoose one with --history; `backup status` shows their lineage.");
  }
  if (is_end) RETURN_IF_ERROR(CheckEndIsReached(catalog, *found.back(), flag));
  return found.back();
}

}  // namespace metasrv::ctl
