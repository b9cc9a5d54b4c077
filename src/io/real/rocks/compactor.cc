#include "io/real/rocks/compactor.h"

#include <rocksdb/convenience.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <utility>

#include "io/real/posix/file_work.h"
#include "io/real/rocks/compaction_guard.h"
#include "io/real/rocks/rocks_status.h"

namespace metasrv::io {
namespace {

// Flushes wait when level 0 has the files for this many runs.
constexpr std::size_t kLevel0RunsMax = 4;
// The store counts as busy once it writes 1/kBusyTableShare of a row table per round. Reclaiming garbage eagerly at
// that rate would rewrite each byte eight times.
constexpr std::size_t kBusyTableShare = 32;

std::size_t Level0Files(rocksdb::DB& db) {
  std::string count;
  return db.GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &count) ? std::stoul(count) : 0;
}

std::string Fingerprint(const CompactionInput& input) {
  std::string text = std::to_string(input.oldest_snapshot) + (input.is_busy ? " busy " : " quiet ");
  // Near a full disk, a change of the free space may allow a step.
  text += std::to_string(std::min(input.free_bytes, kTightDiskBytes) >> 24U);
  for (const SstFile& file : input.files) text += file.name;
  return text;
}

}  // namespace

Compactor::Compactor(StateDatabase& database, stores::Generation generation, Options options)
    : database_(database),
      options_(std::move(options)),
      generation_(generation),
      counted_sequence_(database.db->GetLatestSequenceNumber()),
      next_round_(Clock::now() + options_.reclaim_interval) {
  worker_.Add([this] { Run(); });
}

Compactor::~Compactor() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  rocksdb::CancelAllBackgroundWork(database_.db.get(), /*wait=*/false);
}

void Compactor::OnFlushed() {
  const MutexLock lock(mutex_);
  has_new_files_ = true;
  changed_.notify_all();
}

void Compactor::ReclaimNow() {
  const MutexLock lock(mutex_);
  next_round_ = Clock::now();
  changed_.notify_all();
}

void Compactor::WaitForBacklog() {
  MutexLock lock(mutex_);
  while (throttles_flushes_ && is_working_) {
    const std::size_t seen = steps_;
    lock.Unlock();
    if (Level0Files(*database_.db) < kLevel0RunsMax * level0_files_per_run_) return;
    lock.Lock();
    changed_.wait(lock, [this, seen]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return !throttles_flushes_ || !is_working_ || steps_ != seen;
    });
  }
}

void Compactor::ReleaseWaiters() {
  const MutexLock lock(mutex_);
  throttles_flushes_ = false;
  changed_.notify_all();
}

void Compactor::Run() {
  MutexLock lock(mutex_);
  rocksdb::Status status;
  while (status.ok() && !stopping_) {
    const bool is_round_due = Clock::now() >= next_round_;
    if (!is_round_due && !has_new_files_) {
      changed_.wait_until(lock, Clock::time_point(next_round_));
      continue;
    }
    if (!is_round_due) has_new_files_ = false;
    is_working_ = true;
    if (is_round_due) next_round_ = Clock::now() + options_.reclaim_interval;
    lock.Unlock();
    status = is_round_due ? Reclaim() : RunSteps({.is_busy = true}, {});
    lock.Lock();
    is_working_ = false;
    changed_.notify_all();
  }
  if (stopping_) return;
  lock.Unlock();
  options_.hooks.on_failure(ToError(status));
}

bool Compactor::Pause(Clock::duration duration) {
  MutexLock lock(mutex_);
  return !changed_.wait_for(lock, duration, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stopping_; });
}

rocksdb::Status Compactor::Reclaim() {
  CompactionInput input{.hints = database_.hints.Take()};
  const std::uint64_t sequence = database_.db->GetLatestSequenceNumber();
  const bool has_changed = sequence != round_sequence_;
  round_sequence_ = sequence;
  options_.hooks.before_round(!input.hints.empty(), has_changed);
  database_.spare_cursor.Drop();
  // Wait for the flush that the hook has requested, and for short-lived snapshots to end. The next round handles those
  // that take longer.
  if (!Pause(options_.reclaim_interval / 32)) return {};
  // Flush the memtable, which holds the tombstones with which a start deletes the rows of an interrupted install.
  rocksdb::Status status = database_.db->Flush(rocksdb::FlushOptions());
  if (status.ok()) status = RefreshInput(input, {});
  if (!status.ok()) return status;
  input.is_busy = kBusyTableShare * new_bytes_ >= options_.table_bytes;
  new_bytes_ = 0;
  const std::string seen = Fingerprint(input);
  if (seen == last_fingerprint_ && input.hints.empty()) return {};
  last_fingerprint_ = seen;
  const auto estimates = EstimateGarbage(*database_.db);
  return estimates ? RunSteps(std::move(input), *estimates) : estimates.error();
}

rocksdb::Status Compactor::RunSteps(CompactionInput input, const GarbageEstimates& estimates) {
  // A round begins with a step for space, which may remove in one pass what a step for reads would first sort.
  for (bool space_first = !estimates.empty();; space_first = false) {
    if (rocksdb::Status observed = RefreshInput(input, estimates); !observed.ok()) return observed;
    std::optional<Compaction> step = space_first ? PlanForSpace(input) : std::nullopt;
    if (!step) step = PlanForReads(input);
    if (!step && !estimates.empty()) step = PlanForSpace(input);
    if (!step) return {};
    rocksdb::Status status = Compact(*std::move(step));
    // An installer has deleted an input file meanwhile. The next flush or round plans again.
    if (status.IsAborted() || status.IsInvalidArgument()) return {};
    if (!status.ok()) return status;
    const MutexLock lock(mutex_);
    ++steps_;
    changed_.notify_all();
    // Under constant writes another compaction for reads is always due, so interrupt them when a round is due.
    if (stopping_ || (estimates.empty() && Clock::now() >= next_round_)) {
      has_new_files_ = true;
      return {};
    }
  }
}

rocksdb::Status Compactor::RefreshInput(CompactionInput& input, const GarbageEstimates& estimates) {
  rocksdb::DB& db = *database_.db;
  auto files = ListFiles(db, estimates);
  if (!files) return files.error();
  input.files = *std::move(files);
  const std::uint64_t counted = counted_sequence_;
  for (const SstFile& file : input.files) {
    if (file.smallest_sequence > counted) new_bytes_ += file.bytes;
    counted_sequence_ = std::max(counted_sequence_, file.largest_sequence);
  }
  level0_files_per_run_ = Level0FilesPerRun(input);
  std::uint64_t metadata_bytes = 0;
  for (const SstFile& file : input.files) metadata_bytes += file.metadata_bytes;
  database_.index_layout->SetMetadataBytes(metadata_bytes);
  input.table_bytes = options_.table_bytes;
  // The store always holds a snapshot, so this property is always defined.
  db.GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &input.oldest_snapshot);
  // If the file system does not report its free space, assume that there is enough.
  if (!db.GetFileSystem()->GetFreeSpace(db.GetName(), {}, &input.free_bytes, nullptr).ok()) {
    input.free_bytes = UINT64_MAX;
  }
  return {};
}

// No step may have level 0 as its output: in RocksDB 7.8, a manual compaction into level 0 can misorder files during a
// concurrent ingestion (RocksDB pull request 10922).
rocksdb::Status Compactor::Compact(Compaction step) {
  database_.cutter->CutBefore(std::move(step.cuts));
  rocksdb::CompactionOptions how;
  how.compression = database_.options.compression;
  how.output_file_size_limit = step.file_bytes;
  const auto lock = database_.compaction_lock.Acquire();
  const FileWork work(CommitDelay::kCompaction);
  rocksdb::Status status =
      RunGuardedCompaction([&] { return database_.db->CompactFiles(how, step.files, step.output_level); });
  database_.spare_cursor.Drop();
  return status;
}

}  // namespace metasrv::io
