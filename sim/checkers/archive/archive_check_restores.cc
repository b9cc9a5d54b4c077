// The part of ArchiveCheck that restores from the archive.
#include <algorithm>
#include <ranges>
#include <utility>

#include "archive/full_upload.h"
#include "common/check.h"
#include "io/files.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/sim_clock.h"
#include "restore/archive_source.h"
#include "restore/replay.h"
#include "sim/checkers/archive/archive_check.h"
#include "sim/checkers/archive/intervals.h"
#include "sim/checkers/backups/backup_check.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/tools/past_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/archive_site.h"
#include "sim/cluster/restore.h"
#include "sm/mem_store.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kArchivePoint("archive.point");
constexpr io::DrawKind kArchiveCorruption("archive.damage");
constexpr io::DrawKind kArchiveTools("archive.tools");
constexpr io::DrawKind kArchiveListed("archive.listed");
constexpr std::size_t kRestoresMax = 2;  // Random points that one RestoreDrawnPoints restores.

std::vector<std::string> LinesOf(const sm::MemStore& state) {
  return std::ranges::to<std::vector<std::string>>(backup::ExportLines(archive::BackupOfState(state.NewSnapshot())));
}

io::Result<restore::Replayed> ReplayInto(sm::MemStore& rows, const archive::Bucket& bucket, const archive::Plan& plan) {
  restore::ScratchState state(rows, [](const auto& is_done) { CHECK(is_done()); });
  restore::ArchiveSource source(bucket, plan);
  return restore::Replay(source, plan.target, state, *io::InlineWorkers().Start("archive-read"));
}

// Returns the index of the last entry of `interval` that `target` includes, by the log times in the oracle's `history`.
LogIndex ExpectedIndex(const History& history, const archive::Interval& interval, const archive::Target& target) {
  if (!target.time) return target.index.value_or(interval.to.index);
  LogIndex index = interval.from().index;
  while (index < interval.to.index && history.At(index.Next()).log_time <= target.time->value()) index = index.Next();
  return index;
}

}  // namespace

// Checks that a corrupt state has not become a full backup, because retention would delete good backups in its favour.
void ArchiveCheck::CheckFullBackup(const archive::FullBackup& full) {
  probes_.Hit(Probe::k_archive_full);
  if (!histories_.Find(full.history.cluster)->replicas.WasCorrupt(std::nullopt) || expects_corruption_) return;
  if (!bucket_.objects().contains(RequestsNameOf(full))) return;
  sm::MemStore rows;
  const auto replayed =
      ReplayInto(rows, BucketOf(*store_, full.history), archive::PlanFrom({{full}, {}, full.at}, full, {}));
  if (!replayed) verdict_.Broken(kArchiveRestores, NameOf(full) + ": " + replayed.error().detail);
}

// Simulates a slow restore, which lists the bucket and reads it only after a merge has replaced the last log object of
// its plan. One call takes the listing, and a later call restores from it.
void ArchiveCheck::RestoreFromStaleListing(const archive::Catalog& present) {
  if (stale_listing_ && bucket_.objects().contains(NameOf(stale_listing_->logs.back()))) return;
  const auto intervals = IntervalsOf(present);
  std::optional<archive::Interval> listed = std::exchange(stale_listing_, std::nullopt);
  if (intervals.empty() || abandoned_histories_.contains(intervals.back()->history())) return;
  const archive::Interval& newest = *intervals.back();
  if (listed && listed->history() == newest.history() && listed->to.index <= newest.to.index) {
    std::erase_if(listed->fulls, [&](const auto& full) {
      return !bucket_.objects().contains(NameOf(full)) || full.at.index < newest.from().index;
    });
    if (!listed->fulls.empty()) Restore(*store_, *listed, {});
    if (!listed->fulls.empty()) ListDuringMerge(*listed);
  }
  if (newest.logs.empty() || world_.draws().Between(kArchiveListed, 0, 0, 2) != 0) return;
  stale_listing_ = newest;
  stale_names_ = names_.objects();
}

// Lists the log objects while the bucket changes from its names before a merge to those after it. The listing must show
// no gap.
void ArchiveCheck::ListDuringMerge(const archive::Interval& listed) {
  io::SimBucket changing;
  changing.Load(std::move(stale_names_));
  const LogIndex from = listed.from().index;
  const auto logs =
      archive::ListLogs(*changing.Connect(), listed.history(), from, {}, {}, [&] { changing.Load(names_.objects()); });
  const auto chain = archive::ChainAfter(from, logs.value());
  if ((chain.empty() ? from : chain.back().last.index) >= listed.logs.back().last.index) return;
  verdict_.Broken(kArchiveRestores, "a listing during a merge shows a gap in " + Describe(listed));
}

void ArchiveCheck::RestoreDespiteCorruption(const archive::HistoryId& history, LogIndex index) {
  const archive::Catalog catalog = archive::ReadCatalog(*store_).value();
  const archive::Target target{.index = index, .history = history.tag};
  std::string error = "no interval has it";
  for (const archive::Interval* interval : archive::FindIntervals(catalog, target)) {
    for (const archive::FullBackup& base : archive::BasesFor(*interval, target)) {
      sm::MemStore rows;
      const auto replayed = ReplayInto(rows, BucketOf(*store_, history), archive::PlanFrom(*interval, base, target));
      if (replayed && replayed->index == index)
        return CheckBackup(LinesOf(rows), histories_.Find(history.cluster)->replicas.history(), verdict_);
      error = replayed ? "the replay ends elsewhere" : replayed.error().detail;
    }
  }
  verdict_.Broken(kClaimIsRestorable, "entry " + std::to_string(index.value()) + ": " + error);
}

void ArchiveCheck::RestoreDrawnPoints() {
  if (expects_corruption_) return;
  if (mirror_) mirror_->CompareWith(bucket_);
  if (verdict_.failed()) return;
  const std::unique_ptr<io::ObjectStore> directory = mirror_ ? mirror_->Open() : nullptr;
  io::ObjectStore& objects = directory ? *directory : *store_;
  const archive::Catalog catalog = archive::ReadCatalog(objects).value();
  CheckParents(catalog);
  auto intervals = IntervalsOf(catalog);
  std::erase_if(intervals,
                [this](const archive::Interval* one) { return abandoned_histories_.contains(one->history()); });
  if (intervals.empty()) return;
  CheckIntervalChoice(catalog, *intervals.back(), {});
  Restore(objects, *intervals.back(), {});
  RestoreFromCorruptCopy(*intervals.back());
  if (!verdict_.failed()) RunTools(*intervals.back());
  for (std::size_t i = 0; i < kRestoresMax && !verdict_.failed(); ++i) {
    const archive::Interval& interval = *intervals[world_.draws().Between(kArchivePoint, 0, 0, intervals.size() - 1)];
    const archive::Target target = DrawTarget(interval);
    CheckIntervalChoice(catalog, interval, target);
    Restore(objects, interval, target);
  }
}

// Checks which restorable ranges of the log the catalog offers for `target`, a point within `interval`. The archive may
// hold a point twice, because a leader begins another history after a gap or a key change. Those copies agree unless
// the cluster's disks were rolled back, so the catalog may offer either.
void ArchiveCheck::CheckIntervalChoice(const archive::Catalog& catalog, const archive::Interval& interval,
                                       const archive::Target& target) {
  const auto demand = [&](bool holds, const char* what) {
    if (!holds) verdict_.Broken(kArchiveRestores, "for a point of " + Describe(interval) + ", " + what);
  };
  const auto holds = [&](const archive::Interval* one) {
    const auto is_base = [&](const archive::FullBackup& full) {
      return full.at.index <= target.index.value_or(full.at.index) &&
             full.at.time <= target.time.value_or(full.at.time);
    };
    return std::ranges::any_of(one->fulls, is_base) && target.index <= one->to.index && target.time <= one->to.time;
  };
  const auto offered = archive::FindIntervals(catalog, target);
  demand(!offered.empty() && std::ranges::all_of(offered, holds), "the catalog offers no interval, or a wrong one");
  const auto& histories = catalog.histories;
  const bool is_one_line =
      !is_rolled_back_ && histories.front().id.cluster == histories.back().id.cluster &&
      std::ranges::all_of(histories, [&, ordinal = histories.front().id.ordinal](const auto& one) mutable {
        return one.id.ordinal == ordinal++;
      });
  if (is_one_line && (target.index || target.time)) demand(offered.size() == 1, "the catalog is needlessly ambiguous");
  archive::Target named = target;
  named.history = interval.history().tag;
  const auto chosen = archive::FindIntervals(catalog, named);
  demand(chosen.size() == 1 && chosen.front()->history() == interval.history(), "--history chooses another history");
}

// Runs the offline commands of databend-metactl on a copy of the bucket.
void ArchiveCheck::RunTools(const archive::Interval& interval) {
  const io::SimClock clock(world_);
  ToolMachine machine(options_, clock, world_.draws().Between(kArchiveTools, 0, 0, UINT32_MAX));
  io::SimBucket::Objects objects = bucket_.objects();
  // Truncate the newest full backup, so that the commands must fall back to an older one.
  if (interval.fulls.size() > 1 && machine.random().Below(3) == 0)
    objects.at(NameOf(interval.fulls.back())).bytes.pop_back();
  io::SimBucket copy;
  copy.Load(std::move(objects));
  machine.backends().open_store = [&copy](const std::string& /*url*/, io::ObjectAccess) { return copy.Connect(); };
  const Replicas& replicas = histories_.Find(interval.history().cluster)->replicas;
  ctl::SourceOptions source{.url = "sim://bucket",
                            .history = ShortName(interval.history()),
                            .ignore_state_hash = replicas.WasCorrupt(std::nullopt, interval.fulls.front().at.index,
                                                                     interval.to.index.Next())};
  for (std::size_t i = 0; i < keys_.size(); ++i) {
    if (keys_[i].id() != interval.history().key_id) continue;
    CHECK(io::ReplaceFile(machine.files(), source.key_files.emplace_back("/var/key"), KeyText(i)).has_value());
  }
  PastCheck(replicas.history(), machine, verdict_, probes_).Run(source, interval.from().index, interval.to.index);
}

// Restores with a truncated, missing or changed object, or with a wrong key. The restore must fail or be correct.
void ArchiveCheck::RestoreFromCorruptCopy(const archive::Interval& interval) {
  Prng random(world_.draws().Between(kArchiveCorruption, 0, 0, UINT32_MAX));
  const archive::Plan plan = archive::PlanFrom(interval, interval.fulls.back(), {});
  std::vector<std::string> names = {NameOf(plan.base), RequestsNameOf(plan.base)};
  if (!plan.logs.empty()) names.push_back(NameOf(plan.logs[random.Below(plan.logs.size())]));
  const std::string& name = names[random.Below(names.size())];
  io::SimBucket::Objects objects = bucket_.objects();
  std::string& bytes = objects.at(name).bytes;
  io::SimBucket corrupt_copy;
  const auto store = corrupt_copy.Connect();
  archive::Bucket bucket = BucketOf(*store, interval.history());
  const std::uint64_t kind = random.Below(5);
  if (kind == 0) bytes.resize(random.Below(bytes.size()));
  if (kind == 1) objects.erase(name);
  if (kind == 2) bucket.key = archive::Key::Parse(std::string(43, 'A') + "=").value();
  if (kind > 2) bytes[random.Below(bytes.size())] ^= static_cast<char>(1U << random.Below(8));
  corrupt_copy.Load(std::move(objects));
  sm::MemStore rows;
  const auto replayed = ReplayInto(rows, bucket, plan);
  if (!replayed) return;
  // The restore may succeed in two cases: some bits of a zstd frame header have no effect, and another log object may
  // hold the same entries as the lost one.
  const bool may_pass = kind > 2 || (kind < 2 && archive::ParseLogName(name));
  if (!may_pass || replayed->index != interval.to.index) return verdict_.Broken(kCorruptArchiveIsRefused, name);
  CheckBackup(LinesOf(rows), histories_.Find(interval.history().cluster)->replicas.history(), verdict_);
}

archive::Target ArchiveCheck::DrawTarget(const archive::Interval& interval) {
  const auto between = [this](std::uint64_t low, std::uint64_t high) {
    return world_.draws().Between(kArchivePoint, 0, low, high);
  };
  const LogIndex index(between(interval.from().index.value(), interval.to.index.value()));
  if (between(0, 2) == 0) return {.index = index};
  // Choose the log time of an entry, or a millisecond before or after it, to expose off-by-one errors.
  const History& history = histories_.Find(interval.history().cluster)->replicas.history();
  const WallMillis time(history.At(index).log_time + between(0, 2) - 1);
  return {.time = std::clamp(time, interval.from().time, interval.to.time)};
}

void ArchiveCheck::Restore(io::ObjectStore& objects, const archive::Interval& interval, const archive::Target& target) {
  Replicas& replicas = histories_.Find(interval.history().cluster)->replicas;
  const auto bases = archive::BasesFor(interval, target);
  const archive::FullBackup& base = bases[world_.draws().Between(kArchivePoint, 0, 0, bases.size() - 1)];
  const auto broken = [&](const std::string& what) { verdict_.Broken(kArchiveRestores, NameOf(base) + ": " + what); };
  sm::MemStore store;
  const auto replayed = ReplayInto(store, BucketOf(objects, base.history), archive::PlanFrom(interval, base, target));
  if (!replayed) return broken(replayed.error().detail);
  // A leader with a corrupt state archives a wrong state hash. The replay must still give the right records, which is
  // checked below.
  if (!replayed->mismatches.empty() && !replicas.WasCorrupt(std::nullopt, base.at.index, replayed->index.Next()))
    return broken("hash of " + replayed->mismatches.front());
  const LogIndex expected = ExpectedIndex(replicas.history(), interval, target);
  if (replayed->index != expected) {
    return broken("ends at " + std::to_string(replayed->index.value()) + ", not " + std::to_string(expected.value()));
  }
  if (replayed->seq > interval.to.seq) return broken("has used a seq that the names do not show");
  CheckBackup(LinesOf(store), replicas.history(), verdict_);
  CheckRowsAgree(store, "after the replay of " + NameOf(base), verdict_);
  if (replayed->time.value() != replicas.history().At(expected).log_time) return broken("reports another time");
  if (replayed->seq != DecodeRows(store).state.last_seq) return broken("reports another seq");
  probes_.Hit(target.time ? Probe::k_archive_restored_to_time : Probe::k_archive_restored);
}

}  // namespace metasrv::sim
