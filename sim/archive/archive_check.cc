#include "sim/archive/archive_check.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "archive/archiver/auditor.h"
#include "archive/full_upload.h"
#include "archive/knobs.h"
#include "common/check.h"
#include "io/files.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/sim_clock.h"
#include "replay/archive_source.h"
#include "replay/replay.h"
#include "sim/archive/archive_site.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/rows_check.h"
#include "sim/cluster/restore.h"
#include "sim/tools/past_check.h"
#include "sm/mem_store.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kArchivePoint("archive.point");
constexpr io::DrawKind kArchiveMirror("archive.mirror");
constexpr io::DrawKind kArchiveDamage("archive.damage");
constexpr io::DrawKind kBucketDamage("archive.bucket_damage");
constexpr io::DrawKind kArchiveTools("archive.tools");
constexpr io::DrawKind kArchiveListed("archive.listed");
constexpr std::size_t kRestoresMax = 2;

std::vector<const archive::Interval*> IntervalsOf(const archive::Catalog& catalog) {
  std::vector<const archive::Interval*> intervals;
  for (const archive::History& history : catalog.histories) {
    for (const archive::Interval& interval : history.intervals) intervals.push_back(&interval);
  }
  return intervals;
}

std::string Describe(const archive::Interval& interval) {
  return "history " + ShortName(interval.history()) + ", entries " + std::to_string(interval.from().index.value()) +
         " to " + std::to_string(interval.to.index.value());
}

std::vector<std::string> LinesOf(const sm::MemStore& state) {
  backup::Exporter exporter(archive::BackupOfState(state.NewSnapshot()));
  std::vector<std::string> lines;
  for (std::string line; exporter.Next(&line);) lines.push_back(line);
  return lines;
}

io::Result<replay::Replayed> ReplayInto(sm::MemStore& rows, const archive::Bucket& bucket, const archive::Plan& plan) {
  replay::ScratchState state(rows, [](const auto& is_done) { CHECK(is_done()); });
  replay::ArchiveSource source(bucket, plan);
  return replay::Replay(source, plan.target, state, *io::InlineWorkers().Start("archive-read"));
}

// The last entry of the interval that `target` includes, by the oracle's own times.
LogIndex ExpectedIndex(const History& history, const archive::Interval& interval, const archive::Target& target) {
  if (!target.time) return target.index.value_or(interval.to.index);
  LogIndex index = interval.from().index;
  while (index < interval.to.index && history.At(index.Next()).log_time <= target.time->value()) index = index.Next();
  return index;
}

}  // namespace

ArchiveCheck::ArchiveCheck(io::World& world, const RunOptions& options, io::SimBucket& bucket,
                           const std::vector<archive::Key>& keys, Histories& histories, Verdict& verdict,
                           Probes& probes)
    : world_(world),
      options_(options),
      keys_(keys),
      histories_(histories),
      verdict_(verdict),
      probes_(probes),
      bucket_(bucket),
      store_(bucket.Connect()),
      damage_(bucket, Prng(world.draws().RawAt(kBucketDamage, 0, 0))) {
  Prng random(world.draws().RawAt(kArchiveMirror, 0, 0));
  if (random.Below(4) == 0) mirror_.emplace(world, options, random.Next(), verdict);
  bucket.SetObserver({[this](const std::string& name, std::string_view bytes) { OnPut(name, bytes); },
                      [this](const std::string& name) { OnDelete(name); }});
}

archive::Bucket ArchiveCheck::BucketOf(io::ObjectStore& store, const archive::HistoryId& history) const {
  const auto key = std::ranges::find_if(keys_, [&](const archive::Key& one) { return one.id() == history.key_id; });
  return {store, key == keys_.end() ? std::nullopt : std::optional(*key)};
}

// --- Uploads

void ArchiveCheck::OnPut(const std::string& name, std::string_view bytes) {
  CheckDeletions();
  damage_.OnPut(name);
  CHECK(names_store_->Put(name, "").has_value());
  if (mirror_) mirror_->Put(name, bytes);
  const auto [known, is_new] = content_hashes_.emplace(name, Hash64(bytes));
  if (!is_new) {
    if (known->second != Hash64(bytes)) verdict_.Broken(kArchivedIsCommitted, name + " was replaced");
    return;
  }
  world_.Note("the bucket gets " + name);
  if (const auto origin = archive::ParseOriginName(name)) return CheckOrigin(*origin);
  const auto history = archive::ParseHistory(name);
  if (!history || histories_.Find(history->cluster) == nullptr) {
    return verdict_.Broken(kArchivedIsCommitted, name + " belongs to no cluster");
  }
  if (name == TombstoneOf(*history)) return;
  if (!keys_.empty() && !history->key_id) verdict_.Broken(kStaysEncrypted, name);
  CheckReason(*history);
  if (const auto log = archive::ParseLogName(name)) CheckLogObject(*log);
  if (archive::ParseFullName(name)) probes_.Hit(Probe::k_archive_full);
  NoteEnd(name);
  if (abandoned_.contains(*history) && ArchivedEnd(*history) > abandoned_.at(*history)) abandoned_.erase(*history);
}

void ArchiveCheck::NoteEnd(const std::string& name) {
  const auto extend = [](LogIndex& end, const archive::Mark& last) { end = std::max(end, last.index.Next()); };
  if (const auto log = archive::ParseLogName(name)) extend(log_ends_[log->history], log->last);
  if (const auto full = archive::ParseFullName(name)) extend(full_ends_[full->history], full->at);
}

void ArchiveCheck::OnRollback() {
  CheckDeletions();
  is_rolled_back_ = true;
  for (const std::string& name : std::views::keys(names_.objects())) {
    if (mirror_ && !bucket_.objects().contains(name)) mirror_->Delete(name);
  }
  io::SimBucket::Objects names;
  for (const auto& [name, object] : bucket_.objects()) {
    names[name];
    if (mirror_ && !names_.objects().contains(name)) mirror_->Put(name, object.bytes);
    if (!content_hashes_.emplace(name, Hash64(object.bytes)).second) continue;
    NoteEnd(name);
    if (const auto log = archive::ParseLogName(name)) NoteAbandonedEntries(*log);
    if (const auto history = archive::ParseHistory(name)) abandoned_[*history] = ArchivedEnd(*history);
  }
  names_.Load(std::move(names));
}

void ArchiveCheck::NoteAbandonedEntries(const archive::LogObject& log) {
  const auto content = archive::ReadLog(BucketOf(*store_, log.history), log);
  if (!content) return verdict_.Broken(kArchivedIsCommitted, content.error().detail);
  for (const auto& [entry, time] : content->entries) {
    if (entry.kind == EntryKind::kBlank || expects_damage_) abandoned_entries_.insert(entry.id);
  }
}

void ArchiveCheck::CheckOrigin(const archive::Origin& origin) {
  const Branch* const branch = histories_.Find(origin.cluster);
  if (branch == nullptr) return verdict_.Broken(kArchivedIsCommitted, NameOf(origin) + " belongs to no cluster");
  const bool is_copy = branch->parent != nullptr || branch->judges.history().IsImported(LogIndex());
  if (is_copy && !origin.parent) return verdict_.Broken(kOriginIsRecorded, NameOf(origin));
  // The cluster that was lost before this run is known only through its archive.
  const bool is_of_lost = is_copy && options_.if_empty != 0 && origin.parent->cluster != ClusterId() &&
                          histories_.Find(origin.parent->cluster) == nullptr;
  if (is_of_lost && origin.parent->history == 0) verdict_.Broken(kOriginIsRecorded, NameOf(origin));
}

void ArchiveCheck::CheckLogObject(const archive::LogObject& log) {
  probes_.Hit(Probe::k_archive_log_object);
  const Judges& judges = histories_.Find(log.history.cluster)->judges;
  const auto content = archive::ReadLog(BucketOf(*store_, log.history), log);
  if (!content) return verdict_.Broken(kArchivedIsCommitted, content.error().detail);
  for (const auto& [entry, time] : content->entries) {
    const LogIndex index = entry.id.index;
    if (log.tier == archive::Tier::kMerged && abandoned_entries_.contains(entry.id)) continue;
    if (index >= std::min(judges.committed_end(), judges.history().end()) ||
        judges.history().At(index).id != entry.id) {
      return verdict_.Broken(kArchivedIsCommitted, ToString(entry.id) + " in " + NameOf(log));
    }
  }
  const auto [end, is_first] = log_ends_.emplace(log.history, log.first);
  // A late object can land before or after its successor's, but a leader goes on only from one that has landed.
  if (log.first > end->second && log.first > full_ends_[log.history] && !expects_damage_) {
    verdict_.Broken(kNoNeedlessGap, "entries are missing before " + NameOf(log));
  }
  if (log.tier == archive::Tier::kMerged) return probes_.Hit(Probe::k_archive_merged);
  if (!is_first && log.first < end->second) probes_.Hit(Probe::k_archive_overlap);
}

void ArchiveCheck::CheckReason(const archive::HistoryId& history) {
  if (history.reason == archive::Reason::kRekey) probes_.Hit(Probe::k_archive_rekey);
  if (history.reason == archive::Reason::kGap) probes_.Hit(Probe::k_archive_gap);
  if (history.reason == archive::Reason::kDiverged) probes_.Hit(Probe::k_archive_diverged);
  if (is_rolled_back_) return;
  // A leader reports its full disk only after it has tried to transfer the leadership.
  const bool was_disk_full =
      probes_[Probe::k_space_low] > 0 || probes_[Probe::k_space_critical] > 0 || probes_[Probe::k_space_hand_over] > 0;
  // An install can become durable without the node reporting it, if the node crashes.
  const bool may_lack_entries = options_.archive_keep_bytes < kAmpleLogBytes || probes_[Probe::k_install_begun] > 0 ||
                                was_disk_full || expects_damage_;
  if (history.reason == archive::Reason::kDiverged || (history.reason == archive::Reason::kGap && !may_lack_entries)) {
    verdict_.Broken(kNoNeedlessGap, "a leader has begun " + PrefixOf(history));
  }
}

// --- Deletions

void ArchiveCheck::OnDelete(const std::string& name) {
  probes_.Hit(Probe::k_archive_expired);
  world_.Note("the bucket loses " + name);
  if (deleted_.empty()) world_.After(Duration(), [this] { CheckDeletions(); });
  deleted_.push_back(name);
  if (mirror_) mirror_->Delete(name);
}

void ArchiveCheck::CheckDeletions() {
  if (deleted_.empty() || expects_damage_) return;
  const archive::Catalog before = archive::ReadCatalog(*names_store_).value();
  for (const std::string& name : std::exchange(deleted_, {})) CHECK(names_store_->Delete(name).has_value());
  const archive::Catalog after = archive::ReadCatalog(*names_store_).value();
  const auto true_now =
      io::SimClock::kWallEpochMillis + static_cast<std::uint64_t>((world_.now() - Instant()).millis());
  const WallMillis cutoff(may_be_full_ ? UINT64_MAX : true_now - options_.archive_retention_ms);
  const auto intervals = IntervalsOf(before);
  for (auto at = intervals.begin(); at != intervals.end(); ++at) {
    const archive::Interval& was = **at;
    const bool is_newest = at + 1 == intervals.end() || at[1]->history().cluster != was.history().cluster;
    const auto keeps = [&](const archive::Interval* is) {
      return is->history() == was.history() && is->to.index >= was.to.index &&
             is->from().time <= std::max(was.from().time, cutoff);
    };
    if ((is_newest || was.to.time >= cutoff) && std::ranges::none_of(IntervalsOf(after), keeps)) {
      verdict_.Broken(kRetentionKeeps, Describe(was) + ", with the cutoff at " + std::to_string(cutoff.value()));
    }
  }
  if (!verdict_.failed()) RestoreAsListed(after);
}

// A restore has listed the bucket, and reads it only after a merge has replaced the last log object of its plan.
void ArchiveCheck::RestoreAsListed(const archive::Catalog& present) {
  if (listed_ && bucket_.objects().contains(NameOf(listed_->logs.back()))) return;
  const auto intervals = IntervalsOf(present);
  std::optional<archive::Interval> listed = std::exchange(listed_, std::nullopt);
  if (intervals.empty() || abandoned_.contains(intervals.back()->history())) return;
  const archive::Interval& newest = *intervals.back();
  if (!newest.logs.empty() && world_.draws().Between(kArchiveListed, 0, 0, 2) == 0) listed_ = newest;
  if (!listed || listed->history() != newest.history() || listed->to.index > newest.to.index) return;
  std::erase_if(listed->fulls, [&](const archive::FullBackup& full) {
    return full.at.index <= newest.from().index && NameOf(full) != NameOf(newest.fulls.front());
  });
  if (!listed->fulls.empty()) Restore(*store_, *listed, {});
}

// --- Restores

LogIndex ArchiveCheck::ArchivedEnd(const archive::HistoryId& history) const {
  const auto end_in = [&history](const auto& ends) { return ends.contains(history) ? ends.at(history) : LogIndex(); };
  return std::max(end_in(log_ends_), end_in(full_ends_));
}

LogIndex ArchiveCheck::LastWrite(ClusterId cluster) const {
  const Branch* branch = histories_.Find(cluster);
  if (branch == nullptr) return {};
  const History& history = branch->judges.history();
  for (LogIndex end = history.end(); end > history.begin(); end = end.Prev()) {
    if (history.At(end.Prev()).reply.ByteSizeLong() > 0) return end.Prev();
  }
  return {};
}

std::string ArchiveCheck::WhatIsMissing(ClusterId cluster) {
  if (histories_.Find(cluster) == nullptr) return "the leader has no cluster id";
  const archive::Catalog catalog = archive::ReadCatalog(*store_).value();
  const archive::Interval* newest = nullptr;
  for (const archive::Interval* interval : IntervalsOf(catalog)) {
    if (interval->history().cluster == cluster) newest = interval;
  }
  if (newest == nullptr) return "the cluster has no full backup";
  if (abandoned_.contains(newest->history())) return "the newest interval is from before the rollback";
  const LogIndex last = LastWrite(cluster);
  return last > newest->to.index ? "entry " + std::to_string(last.value()) + " is not in " + Describe(*newest) : "";
}

void ArchiveCheck::ExpectDamage() {
  expects_damage_ = true;
  mirror_.reset();
}

Duration ArchiveCheck::CheckPeriod(const archive::HistoryId& history) const {
  const archive::Bucket bucket = BucketOf(*store_, history);
  std::int64_t log_reads = 0;
  std::int64_t full_reads = 0;
  for (const std::string& name : std::views::keys(bucket_.objects())) {
    if (archive::ParseHistory(name) != history) continue;
    archive::ObjectReader reader(bucket, history, name);
    std::int64_t steps = 1;
    while (reader.Skip(archive::knobs.scan_step_bytes).value_or(false)) ++steps;
    archive::ParseLogName(name) ? ++log_reads : full_reads = std::max(full_reads, 2 * steps);
  }
  const std::int64_t listings = (log_reads + full_reads) / std::int64_t{archive::Auditor::kRereadsPerListing} + 3;
  // A listing begins at a tick after its time, and takes a few calls.
  return Duration::Millis(static_cast<std::int64_t>(options_.archive_survey_ms + options_.archive_upload_ms)) *
         listings;
}

void ArchiveCheck::RestoreDespiteDamage(const archive::HistoryId& history, LogIndex index) {
  const archive::Catalog catalog = archive::ReadCatalog(*store_).value();
  const archive::Target target{.index = index, .history = history.tag};
  std::string error = "no interval has it";
  for (const archive::Interval* interval : archive::FindIntervals(catalog, target)) {
    for (const archive::FullBackup& base : archive::BasesFor(*interval, target)) {
      sm::MemStore rows;
      const auto replayed = ReplayInto(rows, BucketOf(*store_, history), archive::PlanFrom(*interval, base, target));
      if (replayed && replayed->index == index)
        return JudgeBackup(LinesOf(rows), histories_.Find(history.cluster)->judges.history(), verdict_);
      error = replayed ? "the replay ends elsewhere" : replayed.error().detail;
    }
  }
  verdict_.Broken(kClaimIsRestorable, "entry " + std::to_string(index.value()) + ": " + error);
}

void ArchiveCheck::RestoreDrawnPoints() {
  if (expects_damage_) return;
  if (mirror_) mirror_->CompareWith(bucket_);
  if (verdict_.failed()) return;
  const std::unique_ptr<io::ObjectStore> directory = mirror_ ? mirror_->Open() : nullptr;
  io::ObjectStore& objects = directory ? *directory : *store_;
  const archive::Catalog catalog = archive::ReadCatalog(objects).value();
  auto intervals = IntervalsOf(catalog);
  std::erase_if(intervals, [this](const archive::Interval* one) { return abandoned_.contains(one->history()); });
  if (intervals.empty()) return;
  CheckChoice(catalog, *intervals.back(), {});
  Restore(objects, *intervals.back(), {});
  RestoreDamaged(*intervals.back());
  if (!verdict_.failed()) RunTools(*intervals.back());
  for (std::size_t i = 0; i < kRestoresMax && !verdict_.failed(); ++i) {
    const archive::Interval& interval = *intervals[world_.draws().Between(kArchivePoint, 0, 0, intervals.size() - 1)];
    const archive::Target target = DrawTarget(interval);
    CheckChoice(catalog, interval, target);
    Restore(objects, interval, target);
  }
}

// `interval` holds `target`. Without a rollback all histories of a cluster agree, so any of them may be offered.
void ArchiveCheck::CheckChoice(const archive::Catalog& catalog, const archive::Interval& interval,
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
  const std::uint64_t used = histories_.Find(interval.history().cluster)->judges.history().model().state().last_seq;
  demand(archive::SeqAfterRestore(catalog) > used, "a restore would use a seq again");
}

void ArchiveCheck::RunTools(const archive::Interval& interval) {
  const io::SimClock clock(world_);
  ToolMachine machine(options_, clock, world_.draws().Between(kArchiveTools, 0, 0, UINT32_MAX));
  io::SimBucket::Objects objects = bucket_.objects();
  // The commands must fall back to an older full backup.
  if (interval.fulls.size() > 1 && machine.random().Below(3) == 0)
    objects.at(NameOf(interval.fulls.back())).bytes.pop_back();
  io::SimBucket copy;
  copy.Load(std::move(objects));
  machine.backends().open_store = [&copy](const std::string& /*url*/, io::ObjectAccess) { return copy.Connect(); };
  const Judges& judges = histories_.Find(interval.history().cluster)->judges;
  ctl::SourceOptions source{
      .url = "sim://bucket", .history = ShortName(interval.history()), .ignore_state_hash = judges.EverRotten()};
  for (std::size_t i = 0; i < keys_.size(); ++i) {
    if (keys_[i].id() != interval.history().key_id) continue;
    CHECK(io::ReplaceFile(machine.files(), source.key_files.emplace_back("/var/key"), KeyText(i)).has_value());
  }
  PastCheck(judges.history(), machine, verdict_, probes_).Run(source, interval.from().index, interval.to.index);
}

void ArchiveCheck::RestoreDamaged(const archive::Interval& interval) {
  Prng random(world_.draws().Between(kArchiveDamage, 0, 0, UINT32_MAX));
  const archive::Plan plan = archive::PlanFrom(interval, interval.fulls.back(), {});
  std::vector<std::string> names = {NameOf(plan.base), RequestsNameOf(plan.base)};
  if (!plan.logs.empty()) names.push_back(NameOf(plan.logs[random.Below(plan.logs.size())]));
  const std::string& name = names[random.Below(names.size())];
  io::SimBucket::Objects objects = bucket_.objects();
  std::string& bytes = objects.at(name).bytes;
  io::SimBucket damaged;
  const auto store = damaged.Connect();
  archive::Bucket bucket = BucketOf(*store, interval.history());
  const std::uint64_t kind = random.Below(5);
  if (kind == 0) bytes.resize(random.Below(bytes.size()));
  if (kind == 1) objects.erase(name);
  if (kind == 2) bucket.key = archive::Key::Parse(std::string(43, 'A') + "=").value();
  if (kind > 2) bytes[random.Below(bytes.size())] ^= static_cast<char>(1U << random.Below(8));
  damaged.Load(std::move(objects));
  sm::MemStore rows;
  const auto replayed = ReplayInto(rows, bucket, plan);
  if (!replayed) return;
  // Some bits of a zstd frame's header change nothing, and another log object may have the same entries.
  const bool may_pass = kind > 2 || (kind < 2 && archive::ParseLogName(name));
  if (!may_pass || replayed->index != interval.to.index) return verdict_.Broken(kDamageIsRefused, name);
  JudgeBackup(LinesOf(rows), histories_.Find(interval.history().cluster)->judges.history(), verdict_);
}

archive::Target ArchiveCheck::DrawTarget(const archive::Interval& interval) {
  const auto between = [this](std::uint64_t low, std::uint64_t high) {
    return world_.draws().Between(kArchivePoint, 0, low, high);
  };
  const LogIndex index(between(interval.from().index.value(), interval.to.index.value()));
  if (between(0, 2) == 0) return {.index = index};
  // At an entry's millisecond or next to it, where an off-by-one shows.
  const History& history = histories_.Find(interval.history().cluster)->judges.history();
  const WallMillis time(history.At(index).log_time + between(0, 2) - 1);
  return {.time = std::clamp(time, interval.from().time, interval.to.time)};
}

void ArchiveCheck::Restore(io::ObjectStore& objects, const archive::Interval& interval, const archive::Target& target) {
  Judges& judges = histories_.Find(interval.history().cluster)->judges;
  const auto bases = archive::BasesFor(interval, target);
  const archive::FullBackup& base = bases[world_.draws().Between(kArchivePoint, 0, 0, bases.size() - 1)];
  const auto broken = [&](const std::string& what) { verdict_.Broken(kArchiveRestores, NameOf(base) + ": " + what); };
  sm::MemStore store;
  const auto replayed = ReplayInto(store, BucketOf(objects, base.history), archive::PlanFrom(interval, base, target));
  if (!replayed) return broken(replayed.error().detail);
  // A leader with a rotten state records its wrong hash. The replay is right all the same, as the records show.
  if (!replayed->mismatches.empty() && !judges.EverRotten()) return broken("hash of " + replayed->mismatches.front());
  const LogIndex expected = ExpectedIndex(judges.history(), interval, target);
  if (replayed->index != expected) {
    return broken("ends at " + std::to_string(replayed->index.value()) + ", not " + std::to_string(expected.value()));
  }
  if (replayed->seq > interval.to.seq) return broken("has used a seq that the names do not show");
  JudgeBackup(LinesOf(store), judges.history(), verdict_);
  CheckRowsAgree(store, "after the replay of " + NameOf(base), verdict_);
  if (replayed->time.value() != judges.history().At(expected).log_time) return broken("reports another time");
  if (replayed->seq != DecodeRows(store).state.last_seq) return broken("reports another seq");
  probes_.Hit(target.time ? Probe::k_archive_restored_to_time : Probe::k_archive_restored);
}

}  // namespace metasrv::sim
