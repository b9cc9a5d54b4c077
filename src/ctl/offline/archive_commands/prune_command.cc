#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "archive/deletion.h"
#include "archive/lineage.h"
#include "common/result.h"
#include "common/space_text.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/offline/archive_commands/commands.h"
#include "ctl/offline/sources/open_archive.h"
#include "ctl/offline/sources/selection.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

// If a history was written within kRecentMillis, its cluster may still be running. Before deleting such a history, the
// command waits for kUploadPause and checks that no new log object has arrived.
constexpr std::uint64_t kRecentMillis = 600'000;
constexpr Duration kUploadPause = Duration::Seconds(5);

// The objects to delete from one history.
struct Cut {
  const archive::History* history;
  archive::Deletion objects;
};
using Cuts = std::vector<Cut>;
using Intervals = std::vector<const archive::Interval*>;

std::vector<archive::FullBackup> FullsOf(const Intervals& intervals) {
  std::vector<archive::FullBackup> fulls;
  for (const archive::Interval* one : intervals) fulls.insert(fulls.end(), one->fulls.begin(), one->fulls.end());
  return fulls;
}

bool HasRestorableWrites(const archive::History& history) {
  return !history.intervals.empty() && history.intervals.back().to.seq > 0;
}

// Chooses the objects that `backup prune` deletes. archive/deletion.h checks that each deletion is safe.
class Pruner {
 public:
  explicit Pruner(const OpenArchive& opened) : archive_(opened), catalog_(opened.catalog()) {}

  // Plans the deletion of the whole history with this tag.
  std::expected<Cuts, std::string> CutHistory(std::uint32_t tag) && {
    Intervals others = IntervalsOf(catalog_, std::nullopt);
    std::erase_if(others, [tag](const archive::Interval* one) { return one->history().tag == tag; });
    for (const archive::History& history : catalog_.histories) {
      if (history.id.tag != tag) continue;
      if (HasRestorableWrites(history) && others.empty())
        return std::unexpected("no other history can be restored, so this one stays. Use --keep to shorten it");
      RETURN_IF_ERROR(Remove(history, others));
    }
    return std::move(cuts_);
  }

  // Plans the deletion of all that is not needed to restore the points after `cutoff`. A history keeps its last full
  // backup, however old, until another cluster has replaced it and has writes of its own.
  std::expected<Cuts, std::string> CutBefore(WallMillis cutoff) && {
    const Intervals ends = FindIntervals(catalog_, {});
    for (const archive::History& history : catalog_.histories) {
      const archive::Mark end = NewestPoint(history);
      const bool has_ended = end.time != WallMillis() && end.time < cutoff;
      if (has_ended && IsReplaced(history, ends)) {
        RETURN_IF_ERROR(Remove(history, SuccessorsOf(history, ends)));
        continue;
      }
      const auto is_later = [&](const archive::Interval* other) { return other->to.time > end.time; };
      if (has_ended && ends.size() > 1) {
        archive_.terminal().err << "NOTE: history " << ShortName(history.id)
                                << " keeps its end, which has writes that no other history has"
                                << (std::ranges::any_of(ends, is_later)
                                        ? "; once its cluster is gone for good, --history deletes it"
                                        : "")
                                << std::endl;
      }
      const auto fulls = FullsOf(IntervalsOf(catalog_, history.id.tag));
      RETURN_IF_ERROR(Add(history, PlanExpiry(store(), fulls, cutoff, read_back())));
    }
    return std::move(cuts_);
  }

 private:
  [[nodiscard]] io::ObjectStore& store() const { return archive_.bucket().store; }

  // Returns whether none of `ends`, the intervals that a restore to the end could choose, still depends on `history`. A
  // restored cluster without writes may be a mere restore drill, so it does not replace its parent.
  [[nodiscard]] bool IsReplaced(const archive::History& history, const Intervals& ends) const {
    const auto needs_it = [&](const archive::Interval* end) {
      const archive::History& own = *std::ranges::find(catalog_.histories, end->history(), &archive::History::id);
      const bool is_drill = HasNoOwnWrites(catalog_, own.id.cluster, end->to) && ParentOf(catalog_, own) == &history;
      return &own == &history || is_drill ||
             std::ranges::count(FindUnrestorable(catalog_, *end), history.id, &archive::LeftBehind::history) > 0;
    };
    return !ends.empty() && std::ranges::none_of(ends, needs_it);
  }

  // Returns those of `ends` that supersede `history`, or all of `ends` if none is known to do so.
  [[nodiscard]] Intervals SuccessorsOf(const archive::History& history, const Intervals& ends) const {
    Intervals successors = ends;
    std::erase_if(successors, [&](const archive::Interval* end) {
      return history.intervals.empty() || !Supersedes(catalog_, *end, history.intervals.back());
    });
    return successors.empty() ? ends : successors;
  }

  CommandResult Remove(const archive::History& history, const Intervals& others) {
    const archive::Mark end = NewestPoint(history);
    if (end.time.value() + kRecentMillis > archive_.terminal().clock.WallNow().value()) {
      archive_.backends().sleep(kUploadPause);
      const auto later = FindLogEnd(store(), history.id, end.index.Next());
      if (!later) return std::unexpected("cannot list the archive: " + later.error().detail);
      if (*later) {
        return std::unexpected("history " + ShortName(history.id) +
                               " still grows, so its cluster runs. Stop that cluster, or give it another backup.url");
      }
    }
    return Add(history, PlanCut(store(), {history.id, std::nullopt, FullsOf(others), HasRestorableWrites(history)},
                                read_back()));
  }

  CommandResult Add(const archive::History& history, io::Result<archive::Deletion> planned) {
    if (!planned) {
      const bool lacks_key = planned.error().kind == io::ErrorKind::kIncompatible;
      return std::unexpected("cannot prune history " + ShortName(history.id) + ": " + planned.error().detail +
                             (lacks_key ? " (--key-file)" : "") + ". Nothing was deleted");
    }
    if (!planned->names.empty()) cuts_.push_back({&history, *std::move(planned)});
    return {};
  }

  // Returns a function that verifies the checksums of a full backup, and reads each backup only once.
  archive::ReadBack read_back() {
    return [this](const archive::FullBackup& full) {
      const auto [known, is_new] = checksum_results_.try_emplace(NameOf(full));
      if (!is_new) return known->second;
      std::ostream& err = archive_.terminal().err;
      err << "    Reading the full backup at " << PointText(full.at) << std::endl;
      known->second = CheckChecksums(archive_.bucket(), full);
      if (!known->second && archive::IsLost(known->second.error()))
        PrintOneLine(err, "WARN: " + known->second.error().detail + "; it replaces no older backup");
      return known->second;
    };
  }

  const OpenArchive& archive_;
  const archive::Catalog& catalog_;
  std::map<std::string, io::Result<void>>
      checksum_results_;  // the result of each checksum verification, by object name
  Cuts cuts_;
};

std::expected<Cuts, std::string> Plan(const BackupPruneCommand& command, const OpenArchive& opened) {
  ASSIGN_OR_RETURN(const auto tag, HistoryOf(command.from, opened.catalog()));
  if (tag) return Pruner(opened).CutHistory(*tag);
  const auto keep = ParseDuration(command.keep.value());
  if (!keep) return std::unexpected("--keep: " + keep.error());
  const std::uint64_t now = opened.terminal().clock.WallNow().value();
  return Pruner(opened).CutBefore(WallMillis(now - std::min(now, static_cast<std::uint64_t>(keep->millis()))));
}

void PrintCuts(const Cuts& cuts, WallMillis now, std::ostream& out) {
  for (const auto& [history, objects] : cuts) {
    const std::optional<archive::Mark>& kept = objects.kept;
    const archive::Mark end = NewestPoint(*history);
    out << "History " << ShortName(history->id) << " of cluster " << ClusterText(history->id.cluster) << ": delete "
        << (kept ? "what precedes " + PointText(*kept) : "all");
    if (!kept && end.time != WallMillis())
      out << ", up to " << PointText(end) << ", " << AgeText(now.value() - std::min(now, end.time).value()) << " ago";
    out << ": " << DescribeBytes(objects.bytes) << " in " << objects.names.size() << " objects\n";
  }
}

nlohmann::ordered_json JsonOf(const Cuts& cuts, bool is_applied) {
  using Value = nlohmann::ordered_json;
  Value histories = Value::array();
  for (const auto& [history, objects] : cuts) {
    const std::optional<archive::Mark>& kept = objects.kept;
    histories.push_back({{"history", ShortName(history->id)},
                         {"keeps_from", kept ? PointJson(kept->index, kept->time) : Value(nullptr)},
                         {"objects", objects.names.size()},
                         {"bytes", objects.bytes}});
  }
  return {{"histories", std::move(histories)}, {"applied", is_applied}};
}

// Deletes the objects of `cuts`. A cluster's origin and replacements are deleted together with its last history.
io::Result<void> Apply(const Cuts& cuts, const OpenArchive& opened) {
  Progress progress(opened.terminal(), "Deleting: ", "objects");
  for (const Cut& cut : cuts) {
    RETURN_IF_ERROR(Delete(opened.bucket().store, cut.objects, [&] { progress.Advance([] { return std::nullopt; }); }));
  }
  for (const auto& [cluster, origin] : opened.catalog().origins) {
    const auto is_own = [&origin](const archive::History& history) { return history.id.cluster == origin.cluster; };
    const auto deleted =
        std::ranges::count_if(cuts, [&](const Cut& cut) { return !cut.objects.kept && is_own(*cut.history); });
    if (deleted == 0 || deleted != std::ranges::count_if(opened.catalog().histories, is_own)) continue;
    for (const archive::Replacement& replacement : opened.catalog().replacements) {
      if (replacement.cluster == cluster) RETURN_IF_ERROR(opened.bucket().store.Delete(NameOf(replacement)));
    }
    RETURN_IF_ERROR(opened.bucket().store.Delete(NameOf(origin)));
  }
  return {};
}

}  // namespace

CommandResult Execute(const BackupPruneCommand& command, const Backends& backends, const Terminal& terminal) {
  const auto access = command.apply ? io::ObjectAccess::kWrite : io::ObjectAccess::kRead;
  ASSIGN_OR_RETURN(const auto opened, OpenArchive::Open(command.from, backends, terminal, access));
  ASSIGN_OR_RETURN(const Cuts cuts, Plan(command, *opened));
  if (!command.json) PrintCuts(cuts, terminal.clock.WallNow(), terminal.out);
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
