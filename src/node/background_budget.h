#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "node/context.h"

namespace metasrv::node {

// The CPU budget that all long-running background jobs of a node share while the node is busy with writes. A low thread
// priority is not enough: writes wait for thread wake-ups, which take longer on cores that are not idle.
class BackgroundBudget {
 public:
  enum class Priority : std::uint8_t {
    kLow,     // the scrubber: a twentieth of a core, minus what the other priorities use
    kBackup,  // exports and full backups: together a quarter of a core
    kHigh,    // snapshot transfers, which restore redundancy: half a core
  };

  explicit BackgroundBudget(Duration busy_write_gap) : busy_write_gap_(busy_write_gap) {}

  void CountWrite() { ++writes_; }
  // Charges the `cpu_time` that a step of a job has just used. Returns the time at which the job may continue.
  [[nodiscard]] Instant Charge(Priority priority, Duration cpu_time, Instant now);

  // A job that reads the whole state holds a copy of this token while it runs: a full backup, an export, and each step
  // of a snapshot transfer.
  [[nodiscard]] std::shared_ptr<const char> bulk_token() const { return bulk_token_; }
  // Returns whether a job that reads the whole state has loaded the disk at any time after `since`.
  [[nodiscard]] bool HadBulkWork(Instant since) const { return bulk_token_.use_count() > 1 || bulk_until_ > since; }

 private:
  const Duration busy_write_gap_;
  const std::shared_ptr<const char> bulk_token_ = std::make_shared<const char>('\0');
  Instant bulk_until_;  // when the last step of a snapshot transfer was charged
  Instant measured_at_;
  std::int64_t writes_ = 0;  // the number of writes since `measured_at_`
  bool is_busy_ = false;
  // For each priority, the time at which the CPU time used so far is within its share again.
  Instant low_paid_at_;
  Instant backup_paid_at_;
  Instant high_paid_at_;
};

// An executor that charges its work to the BackgroundBudget, and delays the continuation `then` until the budget allows
// the next step. Destroying it drops the continuations that have not run.
class PacedExecutor final : public io::Executor {
 public:
  PacedExecutor(const Context& context, io::Executor& thread, BackgroundBudget::Priority priority)
      : clock_(context.env.clock),
        thread_(thread),
        budget_(context.budget),
        priority_(priority),
        timer_(context.env.loop) {}

  void Run(io::Closure work, io::Closure then) override;

 private:
  void DelayContinuation(Duration cpu_time, io::Closure then);
  void Resume();

  const io::Clock& clock_;
  io::Executor& thread_;
  const std::shared_ptr<BackgroundBudget> budget_;
  const BackgroundBudget::Priority priority_;
  // Continuations with their due times, in the order of their work.
  std::deque<std::pair<Instant, io::Closure>> delayed_;
  Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::node
