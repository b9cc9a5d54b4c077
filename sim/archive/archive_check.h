#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/archive/bucket.h"
#include "backup/archive/catalog.h"
#include "backup/writer/status.h"
#include "io/sim/bucket/sim_bucket.h"
#include "sim/archive/bucket_damage.h"
#include "sim/archive/directory_mirror.h"
#include "sim/checkers/verdict.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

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
inline constexpr Property kDamageIsRefused = {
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
inline constexpr Property kSoundCopyStays = {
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

// Checks every change of the bucket as it happens, and restores from it on request.
class ArchiveCheck {
 public:
  // Everything borrowed outlives this.
  ArchiveCheck(io::World& world, const RunOptions& options, io::SimBucket& bucket,
               const std::vector<archive::Key>& keys, Histories& histories, Verdict& verdict, Probes& probes);
  ArchiveCheck(const ArchiveCheck&) = delete;
  ArchiveCheck& operator=(const ArchiveCheck&) = delete;

  // The bucket has got the content that it has in a future which all volumes have left.
  void OnRollback();
  // From now on objects may be lost. No protocol can then keep the past restorable, so only the end is checked.
  void ExpectDamage();
  // `spoils` tells of each new object whether the store corrupts it. Empty: none.
  void SetSpoiler(std::function<bool()> spoils) { spoils_ = std::move(spoils); }
  [[nodiscard]] bool expects_damage() const { return expects_damage_; }
  [[nodiscard]] BucketDamage& damage() { return damage_; }
  // Restores the entry `index` from any full backup that serves.
  void RestoreDespiteDamage(const archive::HistoryId& history, LogIndex index);
  // Restores a drawn point of some intervals, and the end of the last one.
  void RestoreDrawnPoints();
  // Why the last command of `cluster` cannot be restored; empty if it can.
  [[nodiscard]] std::string WhatIsMissing(ClusterId cluster);
  // What the leader with `status` fails to say about writes that a rollback has left behind; empty: nothing.
  [[nodiscard]] std::string WhatIsUntold(const archive::ArchiveStatus& status);
  // The writer of `history` must not advise a restore of writes that its cluster has.
  void CheckLeftBehind(const archive::HistoryId& history);
  // The name of the oldest full backup with the cluster and the key of `current`, if no restore within the retention
  // period needs it, neither by the true time nor by `leader_time`.
  [[nodiscard]] std::optional<std::string> FindExpiredFull(const archive::HistoryId& current, WallMillis leader_time);
  // The index of the last command of `cluster`; 0 if there is none.
  [[nodiscard]] LogIndex LastWrite(ClusterId cluster) const;
  // The last process of each machine that has deleted a point within the retention period.
  [[nodiscard]] const std::map<NodeId, io::Actor>& early_deleters() const { return early_deleters_; }
  // The number of entries that `history` has reached in the bucket.
  [[nodiscard]] LogIndex ArchivedEnd(const archive::HistoryId& history) const;

 private:
  void OnPut(const std::string& name, std::string_view bytes);
  void CheckUpload(const std::string& name);
  void NoteEnd(const std::string& name);
  void NoteAbandonedEntries(const archive::LogObject& log);
  void CheckOrigin(const archive::Origin& origin);
  void CheckParents(const archive::Catalog& catalog);
  void CheckLogObject(const archive::LogObject& log);
  [[nodiscard]] bool MayLackEntries() const;
  void CheckRekey(const archive::LogObject& first);
  void CheckReason(const archive::HistoryId& history);
  void CheckFullBackup(const archive::FullBackup& full);
  void OnDelete(const std::string& name);
  void CheckSoundCopies(const archive::HistoryId& history, const std::string& deleted);
  void NoteEarlyDeletion();
  [[nodiscard]] WallMillis RetentionCutoff() const;
  void CheckDeletions();
  void RestoreAsListed(const archive::Catalog& present);
  void ListDuringMerge(const archive::Interval& listed);
  [[nodiscard]] archive::Target DrawTarget(const archive::Interval& interval);
  void CheckChoice(const archive::Catalog& catalog, const archive::Interval& interval, const archive::Target& target);
  void Restore(io::ObjectStore& objects, const archive::Interval& interval, const archive::Target& target);
  void RunTools(const archive::Interval& interval);
  void RestoreDamaged(const archive::Interval& interval);
  [[nodiscard]] archive::Bucket BucketOf(io::ObjectStore& store, const archive::HistoryId& history) const;

  io::World& world_;
  const RunOptions& options_;
  const std::vector<archive::Key>& keys_;
  Histories& histories_;
  Verdict& verdict_;
  Probes& probes_;
  io::SimBucket& bucket_;
  const std::unique_ptr<io::ObjectStore> store_;
  std::optional<DirectoryMirror> mirror_;                // in some runs; restores then read from it
  std::map<std::string, std::uint64_t> content_hashes_;  // of all objects that ever existed
  std::map<archive::HistoryId, LogIndex> log_ends_;      // of the histories that ever had a log object
  std::map<archive::HistoryId, LogIndex> full_ends_;
  BucketDamage damage_;
  std::function<bool()> spoils_;
  bool expects_damage_ = false;
  bool was_measurably_full_ = false;  // at a deletion, so retention may have kept only the end
  bool is_rolled_back_ = false;
  // Histories that the rollback has left with entries of which the checkers know nothing, with their ends. A leader
  // that continues one vouches for it.
  std::map<archive::HistoryId, LogIndex> abandoned_;
  // Their entries that a leader cannot tell from its own log: blank ones, and those of objects that listings omit. A
  // merge copies them.
  std::set<LogId> abandoned_entries_;
  // The names in the bucket, but for the deletions that are not checked yet.
  io::SimBucket names_;
  const std::unique_ptr<io::ObjectStore> names_store_ = names_.Connect();
  std::vector<std::string> deleted_;
  std::optional<io::Actor> deleter_;  // of the last object
  std::map<NodeId, io::Actor> early_deleters_;
  std::optional<archive::Interval> listed_;  // by a restore that has yet to read it
  io::SimBucket::Objects listed_names_;
};

}  // namespace metasrv::sim
