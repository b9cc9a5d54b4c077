#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "archive/expiry.h"
#include "common/result.h"
#include "common/units.h"
#include "ctl/archive/commands.h"
#include "ctl/sources/open_archive.h"
#include "ctl/sources/selection.h"
#include "ctl/terminal/archive_texts.h"
#include "ctl/terminal/progress.h"

namespace metasrv::ctl {
namespace {

struct Cut {
  const archive::History* history;
  std::optional<archive::Mark> kept;  // none: the whole history goes
  archive::Expired objects{};
};
using Cuts = std::vector<Cut>;

// The newest point of the history; none if it has only a part of a full backup.
std::optional<archive::Mark> EndOf(const archive::History& history) {
  if (history.intervals.empty() || UnreachableEnd(history)) return history.log_end;
  return history.intervals.back().to;
}

std::expected<Cuts, std::string> CutHistory(const archive::Catalog& catalog, std::uint32_t tag) {
  const auto stays = [tag](const archive::History& one) { return one.id.tag != tag && !one.intervals.empty(); };
  Cuts cuts;
  for (const archive::History& history : catalog.histories) {
    if (history.id.tag != tag) continue;
    if (!history.intervals.empty() && std::ranges::none_of(catalog.histories, stays))
      return std::unexpected("no other history can be restored, so this one stays. Use --keep to shorten it");
    cuts.push_back({&history, std::nullopt});
  }
  return cuts;
}

// A history that a restore without a target may mean keeps its last full backup, however old it is.
Cuts CutBefore(const archive::Catalog& catalog, WallMillis cutoff, std::ostream& err) {
  const std::vector<const archive::Interval*> ends = FindIntervals(catalog, {});
  Cuts cuts;
  for (const archive::History& history : catalog.histories) {
    const auto end = EndOf(history);
    const bool has_ended = end && end->time != WallMillis() && end->time < cutoff;
    if (has_ended && std::ranges::count(ends, history.id, &archive::Interval::history) == 0) {
      cuts.push_back({&history, std::nullopt});
      continue;
    }
    if (has_ended && ends.size() > 1) {
      err << "NOTE: history " << ShortName(history.id) << " keeps its end, which has writes that no other history has; "
          << "--history deletes it" << std::endl;
    }
    std::optional<archive::Mark> base;
    for (const archive::Interval& interval : history.intervals) {
      for (const archive::FullBackup& full : interval.fulls) base = full.at.time <= cutoff ? full.at : base;
    }
    if (base) cuts.push_back({&history, base});
  }
  return cuts;
}

std::expected<Cuts, std::string> Plan(const BackupPruneCommand& command, const OpenArchive& opened) {
  ASSIGN_OR_RETURN(const auto tag, HistoryOf(command.from, opened.catalog()));
  if (tag) return CutHistory(opened.catalog(), *tag);
  const auto keep = ParseDuration(command.keep.value());
  if (!keep) return std::unexpected("--keep: " + keep.error());
  const std::uint64_t now = opened.terminal().clock.WallNow().value();
  const WallMillis cutoff(now - std::min(now, static_cast<std::uint64_t>(keep->millis())));
  return CutBefore(opened.catalog(), cutoff, opened.terminal().err);
}

void Print(const Cuts& cuts, WallMillis now, std::ostream& out) {
  for (const auto& [history, kept, objects] : cuts) {
    const auto end = EndOf(*history);
    out << "History " << ShortName(history->id) << " of cluster " << ClusterText(history->id.cluster) << ": delete "
        << (kept ? "what precedes " + PointText(*kept) : "all");
    if (!kept && end && end->time != WallMillis())
      out << ", up to " << PointText(*end) << ", " << AgeText(now.value() - std::min(now, end->time).value()) << " ago";
    out << ": " << SizeText(objects.bytes) << " in " << objects.names.size() << " objects\n";
  }
}

nlohmann::ordered_json JsonOf(const Cuts& cuts, bool is_applied) {
  using Value = nlohmann::ordered_json;
  Value histories = Value::array();
  for (const auto& [history, kept, objects] : cuts) {
    histories.push_back({{"history", ShortName(history->id)},
                         {"keeps_from", kept ? PointJson(kept->index, kept->time) : Value(nullptr)},
                         {"objects", objects.names.size()},
                         {"bytes", objects.bytes}});
  }
  return {{"histories", std::move(histories)}, {"applied", is_applied}};
}

// A cluster's origin goes with its last history.
io::Result<void> Apply(const Cuts& cuts, const OpenArchive& opened) {
  Progress progress(opened.terminal(), "Deleting: ", "objects");
  for (const Cut& cut : cuts) {
    RETURN_IF_ERROR(Delete(opened.bucket().store, cut.objects, [&] { progress.Advance([] { return std::nullopt; }); }));
  }
  for (const auto& [cluster, origin] : opened.catalog().origins) {
    const auto is_own = [&origin](const archive::History& history) { return history.id.cluster == origin.cluster; };
    const auto deleted = std::ranges::count_if(cuts, [&](const Cut& cut) { return !cut.kept && is_own(*cut.history); });
    if (deleted > 0 && deleted == std::ranges::count_if(opened.catalog().histories, is_own))
      RETURN_IF_ERROR(opened.bucket().store.Delete(NameOf(origin)));
  }
  return {};
}

}  // namespace

CommandResult Execute(const BackupPruneCommand& command, const Backends& backends, const Terminal& terminal) {
  const auto access = command.apply ? io::ObjectAccess::kWrite : io::ObjectAccess::kRead;
  ASSIGN_OR_RETURN(const auto opened, OpenArchive::Open(command.from, backends, terminal, access));
  ASSIGN_OR_RETURN(Cuts cuts, Plan(command, *opened));
  for (Cut& cut : cuts) {
    auto objects = ListExpired(opened->bucket().store, cut.history->id, cut.kept, SIZE_MAX);
    if (!objects) return std::unexpected("cannot list the archive: " + objects.error().detail);
    cut.objects = *std::move(objects);
  }
  std::erase_if(cuts, [](const Cut& cut) { return cut.objects.names.empty(); });
  if (!command.json) Print(cuts, terminal.clock.WallNow(), terminal.out);
  terminal.out.flush();
  if (const auto applied = command.apply ? Apply(cuts, *opened) : io::Result<void>(); !applied)
    return std::unexpected(applied.error().detail + ". What is left can be restored; run the command again");
  if (command.json) {
    terminal.out << JsonLine(JsonOf(cuts, command.apply));
  } else if (cuts.empty()) {
    terminal.out << "Nothing to delete.\n";
  } else {
    terminal.out << (command.apply ? "Deleted.\n" : "Nothing is deleted yet; add --apply to carry this plan out.\n");
  }
  return {};
}

}  // namespace metasrv::ctl
