#pragma once

#include <rocksdb/status.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <mutex>
#include <string>
#include <vector>

#include "io/posix/thread_workers.h"
#include "io/real/rocks/cache_warmer.h"
#include "io/real/rocks/compaction_plan.h"
#include "io/real/rocks/database.h"
#include "io/real/rocks/file_survey.h"

namespace metasrv::io {

// Runs all compactions of the state on a thread of its own: after a flush those that reads need, and periodically a
// round that reclaims space. RocksDB's own picker ignores free space, and waits for more writes before it removes
// deleted rows. Thread-safe.
class Compactor final : public BackgroundCompaction {
 public:
  struct Options {
    std::size_t table_bytes = 0;
    std::chrono::milliseconds reclaim_interval{};
    CompactionHooks hooks;  // called on the compactor's thread
  };

  // `database` outlives this.
  Compactor(StateDatabase& database, Generation generation, Options options);
  // Cancels a running compaction. The database takes no writes afterwards.
  ~Compactor() override;
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  void OnFlushed() override;
  void OnSwitched(Generation generation) override { generation_ = generation; }
  void ReclaimNow() override;
  // Blocks while level 0 has far too many files and compaction is working on that.
  void WaitForBacklog() override;
  void ReleaseWaiters() override;

 private:
  using Clock = std::chrono::steady_clock;

  void Run();
  [[nodiscard]] rocksdb::Status Reclaim();
  // Runs steps until none is left, and warms the cache between them. With a survey, also steps that reclaim space.
  [[nodiscard]] rocksdb::Status RunSteps(CompactionInput input, const GarbageSurvey& survey);
  [[nodiscard]] rocksdb::Status Observe(CompactionInput& input, const GarbageSurvey& survey);
  [[nodiscard]] rocksdb::Status Compact(Compaction step);
  // False when the compactor is stopping.
  [[nodiscard]] bool Pause(Clock::duration duration);

  StateDatabase& database_;
  const Options options_;
  std::atomic<Generation> generation_;
  std::atomic<std::size_t> level0_files_per_run_ = kLevel0FilesPerRun;
  CacheWarmer warmer_;
  std::string last_round_;            // what the last round saw; an unchanged database needs no survey
  std::uint64_t round_sequence_ = 0;  // RocksDB's sequence number at that round
  std::uint64_t new_bytes_ = 0;       // of the files that were added since that round ...
  std::uint64_t counted_sequence_;    // ... up to this sequence number

  std::mutex mutex_;
  std::condition_variable changed_;
  Clock::time_point next_round_;
  std::size_t steps_ = 0;
  bool has_new_files_ = true;
  bool is_working_ = false;
  bool holds_flushes_ = true;
  bool stopping_ = false;
  // Last: its job uses the rest. Writers cannot starve it: they wait for it in WaitForBacklog.
  ThreadWorker worker_{{.name = "state-compact", .priority = ThreadPriority::kCompaction}};
};

}  // namespace metasrv::io
