#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "archive/writer/status.h"
#include "io/sim/bucket/sim_bucket.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/archive/bucket_corrupter.h"
#include "sim/checkers/archive/directory_mirror.h"

namespace metasrv::sim {

class Histories;

inline constexpr Property kArchivedIsCommitted = {
    "only committed entries are archived",
    "Every entry in the bucket is the committed entry of its cluster at that index, and no name gets two contents.",
    "docs/decisions/0043"};
inline constexpr Property kArchiveRestores = {
    "the archive restores the history",
    "A restore to any time or index that the catalog offers gives the records that the cluster had there.",
    "docs/decisions/0043"};
inline constexpr Property kCorruptArchiveIsRefused = {
    "a damaged archive restores nothing wrong",
    "With a changed, cut or missing object, or with a wrong key, a restore fails or gives the right records.",
    "docs/decisions/0043"};
inline constexpr Property kRetentionKeeps = {
    "retention keeps its promise",
    "Deletions leave every time within the retention period, and the newest chain, restorable.", "docs/decisions/0043"};
inline constexpr Property kRetentionDeletes = {
    "retention deletes what has expired", "A full backup goes once a newer one is older than the retention period.",
    "docs/decisions/0043"};
inline constexpr Property kLostWritesAreReported = {
    "a cluster reports the archived writes that it lacks",
    "After a return to older volumes, the leader names the history that has the later writes.", "docs/decisions/0047"};
inline constexpr Property kNoFalseLoss = {
    "a cluster reports no writes that it has",
    "`archive_ahead` names only a history that a rollback or another cluster has written.", "docs/decisions/0047"};
inline constexpr Property kLastIntactCopyStays = {
    "the last sound copy stays",
    "No deletion loses a point that sound objects restored, unless it has expired or a directory is full.",
    "docs/decisions/0048"};
inline constexpr Property kEarlyDeletionIsReported = {
    "an early deletion is reported", "A process that has deleted a point within the retention period shows a finding.",
    "docs/decisions/0048"};
inline constexpr Property kNoNeedlessGap = {
    "the archive has no needless gap", "A history ends only when a limit, a full disk or a snapshot has cost entries.",
    "docs/decisions/0043"};
inline constexpr Property kOriginIsRecorded = {
    "a history records its origin", "A cluster that began with the data of another one says so in the archive.",
    "docs/decisions/0047"};
inline constexpr Property kArchiveCatchesUp = {
    "the archive catches up", "With a leader and a healthy bucket the last command becomes restorable.",
    "docs/decisions/0043"};
inline constexpr Property kClaimIsRestorable = {
    "a green archive can be restored",
    "What a leader calls restorable is so; after damage, once its checks have read the archive again.",
    "docs/decisions/0048"};
inline constexpr Property kStaysEncrypted = {
    "encryption fails closed", "A node without the key adds nothing to an encrypted archive.", "docs/decisions/0048"};

// The checker of continuous backup. It checks every upload to and deletion from the simulated bucket as it happens.
// When the run asks for it, it also restores from the bucket and compares the result with the cluster's history.
class ArchiveCheck {
 public:
  // All reference arguments must outlive this object.
  ArchiveCheck(io::World& world, const RunOptions& options, io::SimBucket& bucket,
               const std::vector<archive::Key>& keys, Histories& histories, Verdict& verdict, Probes& probes);
  ArchiveCheck(const ArchiveCheck&) = delete;
  ArchiveCheck& operator=(const ArchiveCheck&) = delete;

  // Called after all volumes were rolled back to earlier snapshots. The bucket was not rolled back, so it now holds
  // objects that the cluster wrote after those snapshots.
  void OnRollback();
  // Announces that objects may be lost or corrupted from now on. No protocol can then keep every past point restorable,
  // so only the restore of the last write is checked.
  void ExpectCorruption();
  // `corrupts_upload` is called for each new object, and returns whether the bucket stores it corrupt. An empty
  // function corrupts nothing.
  void SetUploadCorruption(std::function<bool()> corrupts_upload) { corrupts_upload_ = std::move(corrupts_upload); }
  [[nodiscard]] bool expects_corruption() const { return expects_corruption_; }
  [[nodiscard]] BucketCorrupter& corrupter() { return corrupter_; }
  // Restores `history` up to the entry `index`, and tries each full backup until one works. Fails the run if none does.
  void RestoreDespiteCorruption(const archive::HistoryId& history, LogIndex index);
  // Restores the end of the newest interval, and random points of random intervals.
  void RestoreDrawnPoints();
  // Explains why the last command of `cluster` cannot be restored. Returns an empty string if it can.
  [[nodiscard]] std::string WhatIsMissing(ClusterId cluster);
  // After a rollback, the leader's `status` must name the history that holds the lost writes. Returns a description of
  // the omission, or an empty string if there is none.
  [[nodiscard]] std::string WhatIsUnreported(const archive::ArchiveStatus& status);
  // Fails the run if the leader that writes `history` would report archived writes as lost although its cluster has
  // them.
  void CheckNoFalseLossReport(const archive::HistoryId& history);
  // Returns the name of the oldest full backup with the cluster and the key of `current`, if it has expired: no restore
  // within the retention period needs it, by either the true time or `leader_time`.
  [[nodiscard]] std::optional<std::string> FindExpiredFull(const archive::HistoryId& current, WallMillis leader_time);
  // Returns the index of the last command of `cluster`, or 0 if there is none.
  [[nodiscard]] LogIndex LastWrite(ClusterId cluster) const;
  // For each machine, the last process that has deleted a restore point within the retention period.
  [[nodiscard]] const std::map<NodeId, io::Actor>& early_deleters() const { return early_deleters_; }
  // Returns the exclusive end index of the entries that `history` has uploaded.
  [[nodiscard]] LogIndex ArchivedEnd(const archive::HistoryId& history) const;

 private:
  void OnPut(const std::string& name, std::string_view bytes);
  void CheckUpload(const std::string& name);
  void RecordArchivedEnd(const std::string& name);
  void NoteAbandonedEntries(const archive::LogObject& log);
  void CheckReplacement(const archive::Replacement& replacement);
  void CheckRaisedAfterRollback(const archive::FullBackup& full);
  void CheckOrigin(const archive::Origin& origin);
  void CheckParents(const archive::Catalog& catalog);
  void CheckLogObject(const archive::LogObject& log);
  [[nodiscard]] bool MayLackEntries() const;
  void CheckRekey(const archive::LogObject& first);
  void CheckHistoryReason(const archive::HistoryId& history);
  void CheckFullBackup(const archive::FullBackup& full);
  void OnDelete(const std::string& name);
  void CheckIntactCopies(const archive::HistoryId& history, const std::string& deleted);
  void NoteEarlyDeletion();
  [[nodiscard]] WallMillis RetentionCutoff() const;
  void CheckDeletions();
  void RestoreFromStaleListing(const archive::Catalog& present);
  void ListDuringMerge(const archive::Interval& listed);
  [[nodiscard]] archive::Target DrawTarget(const archive::Interval& interval);
  void CheckIntervalChoice(const archive::Catalog& catalog, const archive::Interval& interval,
                           const archive::Target& target);
  void Restore(io::ObjectStore& objects, const archive::Interval& interval, const archive::Target& target);
  void RunTools(const archive::Interval& interval);
  void RestoreFromCorruptCopy(const archive::Interval& interval);
  [[nodiscard]] archive::Bucket BucketOf(io::ObjectStore& store, const archive::HistoryId& history) const;

  io::World& world_;
  const RunOptions& options_;
  const std::vector<archive::Key>& keys_;
  Histories& histories_;
  Verdict& verdict_;
  Probes& probes_;
  io::SimBucket& bucket_;
  const std::unique_ptr<io::ObjectStore> store_;
  std::optional<DirectoryMirror> mirror_;                // Exists in some runs, which then restore from it.
  std::map<std::string, std::uint64_t> content_hashes_;  // By name, for every object that has ever existed.
  std::map<archive::HistoryId, LogIndex> log_ends_;      // The exclusive end index of each history's log objects.
  std::map<archive::HistoryId, LogIndex> full_ends_;     // The exclusive end index of each history's full backups.
  BucketCorrupter corrupter_;
  std::function<bool()> corrupts_upload_;
  bool expects_corruption_ = false;
  // Whether the bucket reported limited free space at any deletion. Retention may then have deleted all but the newest
  // point.
  bool was_measurably_full_ = false;
  bool is_rolled_back_ = false;
  std::map<ClusterId, std::uint64_t> abandoned_seqs_;  // The highest seq in the log objects that a rollback has left.
  // The histories that hold entries which the rollback has undone, with their end indexes. The checkers do not know
  // those entries. A history is removed from this map when a leader continues it.
  std::map<archive::HistoryId, LogIndex> abandoned_histories_;
  // The undone entries that a leader cannot distinguish from its own log: blank entries, and entries of objects that
  // listings omit. A merge of log objects may copy them, which is not an error.
  std::set<LogId> abandoned_entries_;
  // The names in the bucket, without content. A deleted name stays here until CheckDeletions has checked the deletion.
  io::SimBucket names_;
  const std::unique_ptr<io::ObjectStore> names_store_ = names_.Connect();
  std::vector<std::string> unchecked_deletions_;
  std::optional<io::Actor> deleter_;  // The process that has deleted the last object.
  std::map<NodeId, io::Actor> early_deleters_;
  // An interval that a simulated restore has listed and will read after a later merge.
  std::optional<archive::Interval> stale_listing_;
  io::SimBucket::Objects stale_names_;  // The names in the bucket at the time of that listing.
};

}  // namespace metasrv::sim
