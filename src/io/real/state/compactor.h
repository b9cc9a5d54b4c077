#pragma once

#include <rocksdb/status.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "io/real/state/cache_warmer.h"
#include "io/real/state/compaction_plan.h"
#include "io/real/state/database.h"
#include "io/real/state/file_survey.h"

namespace metasrv::io {

// Runs all compactions of the state on a thread of its own: after a flush those that reads need, and periodically a
// round that reclaims space. RocksDB's own picker ignores free space, and waits for more writes before it removes
// deleted rows. Thread-safe.
class Compactor {
 public:
  struct Options {
    std::size_t table_bytes = 0;
    std::chrono::milliseconds reclaim_interval{};
    // Both are called on the compactor's thread.
    // Before a round: the store should flush its rows. `is_hinted`: scans have met long runs of tombstones.
    std::function<void(bool is_hinted)> before_round;
    // The compactor has stopped for good.
    std::function<void(const rocksdb::Status&)> on_failure;
  };

  // `database` outlives this.
  Compactor(StateDatabase& database, Generation generation, Options options);
  // Cancels a running compaction. The database takes no writes afterwards.
  ~Compactor();
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  void OnFlushed();
  // Clients read `generation` from now on.
  void OnSwitched(Generation generation) { generation_ = generation; }
  // Starts the next round at once, after a write that may have deleted much.
  void ReclaimNow();
  // Backpressure for flushes: blocks while level 0 has far too many files and compaction is working on that.
  void WaitForLevel0();
  // WaitForLevel0 returns at once from now on.
  void ReleaseWaiters();

 private:
  using Clock = std::chrono::steady_clock;

  void Run();
  [[nodiscard]] rocksdb::Status Reclaim(bool is_busy);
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
  std::string last_round_;  // what the last round saw; an unchanged database needs no survey

  std::mutex mutex_;
  std::condition_variable changed_;
  Clock::time_point next_round_;
  std::size_t flushes_ = 0;  // since the last round
  std::size_t steps_ = 0;
  bool has_new_files_ = true;
  bool is_working_ = false;
  bool holds_flushes_ = true;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace metasrv::io
