#pragma once

#include <rocksdb/status.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"
#include "io/real/rocks/compaction_plan.h"
#include "io/real/rocks/database.h"
#include "io/real/rocks/garbage_estimate.h"

namespace metasrv::io {

// Runs all compactions of the state on its own thread. After a flush it runs those that keep reads fast, and
// periodically it runs a round that reclaims space. RocksDB's own picker is not used, because it ignores free space and
// waits for more writes before it removes deleted rows. Thread-safe.
class Compactor final : public stores::BackgroundCompaction {
 public:
  struct Options {
    std::size_t table_bytes = 0;
    std::chrono::milliseconds reclaim_interval{};
    stores::CompactionHooks hooks;  // called on the compactor's thread
  };

  // `database` must outlive the compactor.
  Compactor(StateDatabase& database, stores::Generation generation, Options options);
  // Cancels a running compaction. The database takes no writes afterwards.
  ~Compactor() override;
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  void OnFlushed() override;
  void OnSwitched(stores::Generation generation) override { generation_ = generation; }
  void ReclaimNow() override;
  // Blocks while level 0 has far too many files and a compaction is running.
  void WaitForBacklog() override;
  void ReleaseWaiters() override;

 private:
  using Clock = std::chrono::steady_clock;

  void Run();
  [[nodiscard]] rocksdb::Status Reclaim();
  // Runs compactions until none is due, and warms the cache between them. Compactions that reclaim space run only if
  // `estimates` is not empty.
  [[nodiscard]] rocksdb::Status RunSteps(CompactionInput input, const GarbageEstimates& estimates);
  // Updates `input` with the current files, free space and oldest snapshot. Also adapts the block cache and the index
  // layout.
  [[nodiscard]] rocksdb::Status RefreshInput(CompactionInput& input, const GarbageEstimates& estimates);
  [[nodiscard]] rocksdb::Status Compact(Compaction step);
  // Sleeps for `duration`. Returns false if the compactor is stopping.
  [[nodiscard]] bool Pause(Clock::duration duration);

  StateDatabase& database_;
  const Options options_;
  std::atomic<stores::Generation> generation_;
  std::atomic<std::size_t> level0_files_per_run_ = kLevel0FilesPerRun;
  std::string last_fingerprint_;      // the files and limits at the last round; if unchanged, no estimate is made
  std::uint64_t round_sequence_ = 0;  // RocksDB's sequence number at that round
  std::uint64_t new_bytes_ = 0;       // the size of the files that were added since the last round
  std::uint64_t counted_sequence_;    // `new_bytes_` includes the files up to this sequence number

  Mutex mutex_;
  std::condition_variable changed_;
  Clock::time_point next_round_ ABSL_GUARDED_BY(mutex_);
  std::size_t steps_ ABSL_GUARDED_BY(mutex_) = 0;  // the number of completed steps
  bool has_new_files_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_working_ ABSL_GUARDED_BY(mutex_) = false;
  bool throttles_flushes_ ABSL_GUARDED_BY(mutex_) = true;  // false after ReleaseWaiters
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  // Declared last, because its job uses the other members. Writers cannot starve this low-priority thread, because they
  // wait for it in WaitForBacklog.
  ThreadWorker worker_{{.name = "state-compact", .priority = ThreadPriority::kCompaction}};
};

}  // namespace metasrv::io
