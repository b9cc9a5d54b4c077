#include "sim/checkers/archive/archive_check.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "archive/lineage.h"
#include "archive/log_object.h"
#include "common/check.h"
#include "io/sim/sim_clock.h"
#include "sim/checkers/archive/intervals.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/archive_site.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kArchiveMirror("archive.mirror");
constexpr io::DrawKind kBucketCorruption("archive.bucket_damage");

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
      corrupter_(bucket, Prng(world.draws().RawAt(kBucketCorruption, 0, 0))) {
  Prng random(world.draws().RawAt(kArchiveMirror, 0, 0));
  if (random.Below(4) == 0) mirror_.emplace(world, options, random.Next(), verdict);
  if (options.disaster != 0) ExpectCorruption();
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
  corrupter_.OnPut(name);
  CHECK(names_store_->Put(name, "").has_value());
  if (mirror_) mirror_->Put(name, bytes);
  const auto [known, is_new] = content_hashes_.emplace(name, Hash64(bytes));
  if (!is_new) {
    if (known->second != Hash64(bytes)) verdict_.Broken(kArchivedIsCommitted, name + " was replaced");
    return;
  }
  world_.Remark(io::MarkKind::kNote, {}, {}, 0, "the bucket gets " + name);
  // Disaster runs have no oracle for the content of uploads, so they check only deletions.
  if (options_.disaster == 0) CheckUpload(name);
  if (corrupts_upload_ && !bytes.empty() && corrupts_upload_()) corrupter_.CorruptUpload(name);
  RecordArchivedEnd(name);
  const auto history = archive::ParseHistory(name);
  if (history && abandoned_histories_.contains(*history) && ArchivedEnd(*history) > abandoned_histories_.at(*history))
    abandoned_histories_.erase(*history);
}

void ArchiveCheck::CheckUpload(const std::string& name) {
  if (const auto origin = archive::ParseOriginName(name)) return CheckOrigin(*origin);
  if (const auto replacement = archive::ParseReplacementName(name)) return CheckReplacement(*replacement);
  const auto history = archive::ParseHistory(name);
  if (!history || histories_.Find(history->cluster) == nullptr) {
    return verdict_.Broken(kArchivedIsCommitted, name + " belongs to no cluster");
  }
  if (name == TombstoneOf(*history)) return;
  if (!keys_.empty() && !history->key_id) verdict_.Broken(kStaysEncrypted, name);
  CheckHistoryReason(*history);
  if (const auto log = archive::ParseLogName(name)) CheckLogObject(*log);
  if (const auto full = archive::ParseFullName(name)) {
    CheckFullBackup(*full);
    CheckRaisedAfterRollback(*full);
  }
}

void ArchiveCheck::CheckReplacement(const archive::Replacement& replacement) {
  const Branch* const branch = histories_.Find(replacement.cluster);
  if (branch != &histories_.main() || !branch->replicas.history().IsImported(LogIndex()))
    verdict_.Broken(kOriginIsRecorded, NameOf(replacement) + " is not of a restore in place");
}

// Lost objects may hide how far the abandoned histories went.
void ArchiveCheck::CheckRaisedAfterRollback(const archive::FullBackup& full) {
  const std::uint64_t used = abandoned_seqs_[full.history.cluster];
  if (full.history.reason != archive::Reason::kDiverged || expects_corruption_ || full.at.seq > used) return;
  verdict_.Broken(kNoSeqReuse, NameOf(full) + " continues below the seq " + std::to_string(used));
}

void ArchiveCheck::RecordArchivedEnd(const std::string& name) {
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
    RecordArchivedEnd(name);
    if (const auto log = archive::ParseLogName(name)) NoteAbandonedEntries(*log);
    if (const auto history = archive::ParseHistory(name)) abandoned_histories_[*history] = ArchivedEnd(*history);
  }
  names_.Load(std::move(names));
}

void ArchiveCheck::NoteAbandonedEntries(const archive::LogObject& log) {
  abandoned_seqs_[log.history.cluster] = std::max(abandoned_seqs_[log.history.cluster], log.last.seq);
  const auto content = archive::ReadLog(BucketOf(*store_, log.history), log);
  if (!content) return verdict_.Broken(kArchivedIsCommitted, content.error().detail);
  for (const auto& [entry, time] : content->entries) {
    if (entry.kind == EntryKind::kBlank || expects_corruption_) abandoned_entries_.insert(entry.id);
  }
}

void ArchiveCheck::CheckOrigin(const archive::Origin& origin) {
  const Branch* const branch = histories_.Find(origin.cluster);
  if (branch == nullptr) return verdict_.Broken(kArchivedIsCommitted, NameOf(origin) + " belongs to no cluster");
  const bool is_copy = branch->parent != nullptr || branch->replicas.history().IsImported(LogIndex());
  if (is_copy && !origin.parent) return verdict_.Broken(kOriginIsRecorded, NameOf(origin));
  // A cluster that was lost before this run is known only from its archive, so the origin must name its history.
  const bool is_of_lost = is_copy && options_.if_empty != 0 && origin.parent->cluster != ClusterId() &&
                          histories_.Find(origin.parent->cluster) == nullptr;
  if (is_of_lost && origin.parent->history == 0) verdict_.Broken(kOriginIsRecorded, NameOf(origin));
}

// Checks that each cluster's first history has the parent that its origin names. `backup status` shows this lineage.
void ArchiveCheck::CheckParents(const archive::Catalog& catalog) {
  for (const auto& [cluster, origin] : catalog.origins) {
    const auto first = std::ranges::find(catalog.histories, cluster, [](const auto& one) { return one.id.cluster; });
    const auto is_source = [&origin = origin](const archive::History& one) {
      return one.id.cluster == origin.parent->cluster &&
             (origin.parent->history == 0 || origin.parent->history == one.id.tag);
    };
    if (first == catalog.histories.end() || !origin.parent || std::ranges::none_of(catalog.histories, is_source))
      continue;
    const archive::History* const parent = archive::ParentOf(catalog, *first);
    if (parent == nullptr || !is_source(*parent))
      verdict_.Broken(kOriginIsRecorded, "the parent of " + PrefixOf(first->id));
  }
}

void ArchiveCheck::CheckLogObject(const archive::LogObject& log) {
  probes_.Hit(Probe::k_archive_log_object);
  const Replicas& replicas = histories_.Find(log.history.cluster)->replicas;
  const auto content = archive::ReadLog(BucketOf(*store_, log.history), log);
  if (!content) return verdict_.Broken(kArchivedIsCommitted, content.error().detail);
  for (const auto& [entry, time] : content->entries) {
    const LogIndex index = entry.id.index;
    if (log.tier == archive::Tier::kMerged && abandoned_entries_.contains(entry.id)) continue;
    if (index >= std::min(replicas.committed_end(), replicas.history().end()) ||
        replicas.history().At(index).id != entry.id) {
      return verdict_.Broken(kArchivedIsCommitted, ToString(entry.id) + " in " + NameOf(log));
    }
  }
  const auto [end, is_first] = log_ends_.emplace(log.history, log.first);
  // A delayed upload may arrive before or after that of the next leader. But a leader continues only from an object
  // that has arrived, so the log must have no gap.
  if (log.first > end->second && log.first > full_ends_[log.history] && !expects_corruption_) {
    verdict_.Broken(kNoNeedlessGap, "entries are missing before " + NameOf(log));
  }
  if (is_first && log.history.reason == archive::Reason::kRekey && !MayLackEntries()) CheckRekey(log);
  if (log.tier == archive::Tier::kMerged) return probes_.Hit(Probe::k_archive_merged);
  if (!is_first && log.first < end->second) probes_.Hit(Probe::k_archive_overlap);
}

// Returns whether something in this run may have purged entries before they were archived, which excuses a gap.
bool ArchiveCheck::MayLackEntries() const {
  // A leader reports its full disk only after it has tried to transfer the leadership.
  const bool was_disk_full =
      probes_[Probe::k_space_low] > 0 || probes_[Probe::k_space_critical] > 0 || probes_[Probe::k_space_hand_over] > 0;
  // A snapshot install counts from its beginning: it can become durable without being reported if the node crashes.
  return options_.archive_keep_bytes < kAmpleLogBytes || probes_[Probe::k_install_begun] > 0 || was_disk_full ||
         expects_corruption_ || is_rolled_back_;
}

// `first` is the first log object after a change of the encryption key. It must continue the earlier histories without
// a gap, so that a reader with both keys misses no entry.
void ArchiveCheck::CheckRekey(const archive::LogObject& first) {
  LogIndex end;
  for (const auto* ends : {&log_ends_, &full_ends_}) {
    for (const auto& [history, reached] : *ends) {
      if (history.cluster == first.history.cluster && history < first.history) end = std::max(end, reached);
    }
  }
  if (end != LogIndex() && first.first > end)
    verdict_.Broken(kNoNeedlessGap, "entries are missing before " + NameOf(first));
}

// Checks that the leader had a cause to begin `history` as a gap or a divergence.
void ArchiveCheck::CheckHistoryReason(const archive::HistoryId& history) {
  if (history.reason == archive::Reason::kRekey) probes_.Hit(Probe::k_archive_rekey);
  if (history.reason == archive::Reason::kGap) probes_.Hit(Probe::k_archive_gap);
  if (history.reason == archive::Reason::kDiverged) probes_.Hit(Probe::k_archive_diverged);
  if (is_rolled_back_) return;
  if (history.reason == archive::Reason::kDiverged || (history.reason == archive::Reason::kGap && !MayLackEntries())) {
    verdict_.Broken(kNoNeedlessGap, "a leader has begun " + PrefixOf(history));
  }
}

// --- Deletions

void ArchiveCheck::OnDelete(const std::string& name) {
  probes_.Hit(Probe::k_archive_expired);
  world_.Remark(io::MarkKind::kNote, {}, {}, 0, "the bucket loses " + name);
  if (unchecked_deletions_.empty()) world_.After(Duration(), [this] { CheckDeletions(); });
  unchecked_deletions_.push_back(name);
  if (mirror_) mirror_->Delete(name);
  was_measurably_full_ |= bucket_.free_bytes().has_value();
  deleter_ = bucket_.caller();
  // A deletion without a caller is a delayed request. It is not checked, because its sender cannot know what the bucket
  // holds when the request takes effect.
  const auto history = expects_corruption_ && deleter_ ? archive::ParseHistory(name) : std::nullopt;
  if (history) CheckIntactCopies(*history, name);
}

// Checks that deleting the object `deleted` has lost no promised point that intact objects could restore before.
void ArchiveCheck::CheckIntactCopies(const archive::HistoryId& history, const std::string& deleted) {
  using Range = BucketCorrupter::Range;
  probes_.Hit(Probe::k_archive_deleted_beside_damage);
  const std::vector<Range> after = corrupter_.Restorable(history);
  const auto has_lost = [&](LogIndex index) {
    return std::ranges::none_of(after,
                                [index](const Range& range) { return range.from <= index && index <= range.to; });
  };
  const auto goes_on = [&](const auto& later) {
    return later.first.cluster == history.cluster && later.first > history && corrupter_.RestorableEnd(later.first);
  };
  const WallMillis cutoff = RetentionCutoff();
  for (const Range& range : corrupter_.Restorable(history, deleted)) {
    const auto is_promised = [&](const archive::Mark& mark) { return mark.time > cutoff && has_lost(mark.index); };
    const bool was_last = corrupter_.RestorableEnd(history) < range.to && std::ranges::none_of(full_ends_, goes_on);
    const bool is_early = std::ranges::any_of(range.log_ends, is_promised);
    if (was_last || (is_early && !bucket_.free_bytes()))
      return verdict_.Broken(kLastIntactCopyStays,
                             "entries up to " + std::to_string(range.to.value()) + " need " + deleted);
    if (is_early) NoteEarlyDeletion();
  }
}

void ArchiveCheck::NoteEarlyDeletion() {
  probes_.Hit(Probe::k_archive_deleted_early);
  if (deleter_) early_deleters_[NodeId(deleter_->node)] = *deleter_;
}

// Returns the beginning of the retention period by the true time, which no node knows.
WallMillis ArchiveCheck::RetentionCutoff() const {
  const auto since_start = static_cast<std::uint64_t>((world_.now() - Instant()).millis());
  return WallMillis(io::SimClock::kWallEpochMillis + since_start - options_.archive_retention_ms);
}

std::optional<std::string> ArchiveCheck::FindExpiredFull(const archive::HistoryId& current, WallMillis leader_time) {
  const WallMillis cutoff =
      std::min(RetentionCutoff(), WallMillis(leader_time.value() - options_.archive_retention_ms));
  const archive::Catalog catalog = archive::ReadCatalog(*store_).value();
  for (const archive::Interval* interval : IntervalsOf(catalog)) {
    const std::vector<archive::FullBackup>& fulls = interval->fulls;
    const archive::HistoryId& history = interval->history();
    if (history.cluster != current.cluster || history.key_id != current.key_id || fulls.size() < 2) continue;
    if (fulls[1].at.time < cutoff) return NameOf(fulls[0]);
  }
  return std::nullopt;
}

// Compares the catalogs before and after the unchecked deletions. Every point within the retention period, and the end
// of each cluster's newest interval, must still be restorable.
void ArchiveCheck::CheckDeletions() {
  if (unchecked_deletions_.empty() || expects_corruption_) return;
  const archive::Catalog before = archive::ReadCatalog(*names_store_).value();
  for (const std::string& name : std::exchange(unchecked_deletions_, {})) CHECK(names_store_->Delete(name).has_value());
  const archive::Catalog after = archive::ReadCatalog(*names_store_).value();
  const WallMillis cutoff = RetentionCutoff();
  const auto intervals = IntervalsOf(before);
  for (auto at = intervals.begin(); at != intervals.end(); ++at) {
    const archive::Interval& was = **at;
    const bool is_newest = at + 1 == intervals.end() || at[1]->history().cluster != was.history().cluster;
    const auto is_kept_since = [&](WallMillis time) {
      const auto keeps = [&](const archive::Interval* is) {
        return is->history() == was.history() && is->to.index >= was.to.index &&
               is->from().time <= std::max(was.from().time, time);
      };
      return (!is_newest && was.to.time < time) || std::ranges::any_of(IntervalsOf(after), keeps);
    };
    if (is_kept_since(cutoff)) continue;
    if (was_measurably_full_ && is_kept_since(WallMillis(UINT64_MAX))) {
      NoteEarlyDeletion();
    } else {
      verdict_.Broken(kRetentionKeeps, Describe(was) + ", with the cutoff at " + std::to_string(cutoff.value()));
    }
  }
  if (!verdict_.failed()) RestoreFromStaleListing(after);
}

// --- How far the archive reaches

LogIndex ArchiveCheck::ArchivedEnd(const archive::HistoryId& history) const {
  const auto end_in = [&history](const auto& ends) { return ends.contains(history) ? ends.at(history) : LogIndex(); };
  return std::max(end_in(log_ends_), end_in(full_ends_));
}

LogIndex ArchiveCheck::LastWrite(ClusterId cluster) const {
  const Branch* branch = histories_.Find(cluster);
  if (branch == nullptr) return {};
  const History& history = branch->replicas.history();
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
  if (abandoned_histories_.contains(newest->history())) return "the newest interval is from before the rollback";
  const LogIndex last = LastWrite(cluster);
  return last > newest->to.index ? "entry " + std::to_string(last.value()) + " is not in " + Describe(*newest) : "";
}

std::string ArchiveCheck::WhatIsUnreported(const archive::ArchiveStatus& status) {
  if (status.shortfalls.left_behind || !status.history || status.history->reason != archive::Reason::kDiverged)
    return "";
  const archive::Catalog catalog = archive::ReadCatalog(*store_).value();
  const auto intervals = IntervalsOf(catalog);
  const auto own = std::ranges::find(intervals, *status.history, &archive::Interval::history);
  if (own == intervals.begin() || own == intervals.end()) return "";
  const archive::Interval& left = *own[-1];
  const bool is_on_trial = (*own)->to.time.value() < (*own)->from().time.value() + archive::kTrialPeriod.millis();
  const bool has_writes = left.history().cluster == status.history->cluster && left.to.seq > 0;
  return is_on_trial && has_writes ? "the leader does not name " + Describe(left) : "";
}

void ArchiveCheck::CheckNoFalseLossReport(const archive::HistoryId& history) {
  const auto left = archive::FindLeftBehind(archive::ReadCatalog(*store_).value(), history);
  if (!left || !left->is_proven || is_rolled_back_) return;
  if (histories_.Find(left->history.cluster) == histories_.Find(history.cluster))
    verdict_.Broken(kNoFalseLoss, PrefixOf(history) + " is said to lack writes of " + PrefixOf(left->history));
}

void ArchiveCheck::ExpectCorruption() {
  expects_corruption_ = true;
  mirror_.reset();
}

}  // namespace metasrv::sim
