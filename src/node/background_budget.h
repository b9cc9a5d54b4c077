#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "node/context.h"

namespace metasrv::node {

// The CPU time that all long background work of a node shares while the node is busy with writes. A low thread priority
// is not enough: writes wait for wake-ups, and those take longer on cores that are not idle.
class BackgroundBudget {
 public:
  enum class Priority : std::uint8_t {
    kLow,     // the scrubber: a twentieth of a core, less what the others use
    kBackup,  // exports and full backups: together a quarter of a core
    kHigh,    // snapshot transfers, which restore redundancy: half a core
  };

  explicit BackgroundBudget(Duration busy_write_gap) : busy_write_gap_(busy_write_gap) {}

  void CountWrite() { ++writes_; }
  // Books a step that has just used `cpu_time`. Returns when its job may continue.
  [[nodiscard]] Instant Charge(Priority priority, Duration cpu_time, Instant now);

  // Work that reads the whole state holds a copy: a full backup, an export, and each step of a snapshot transfer.
  [[nodiscard]] std::shared_ptr<const char> bulk_token() const { return bulk_token_; }
  // Such a job has loaded the disk at some time since `since`.
  [[nodiscard]] bool HadBulkWork(Instant since) const { return bulk_token_.use_count() > 1 || bulk_until_ > since; }

 private:
  const Duration busy_write_gap_;
  const std::shared_ptr<const char> bulk_token_ = std::make_shared<const char>('\0');
  Instant bulk_until_;
  Instant measured_at_;
  std::int64_t writes_ = 0;  // since then
  bool is_busy_ = false;
  // When the steps so far are within their share.
  Instant low_paid_at_;
  Instant backup_paid_at_;
  Instant high_paid_at_;
};

// A background thread whose work is charged to the budget: `then` is delayed until the budget allows the next step.
// Destroying it drops the continuations that have not run.
class PacedAside final : public io::Aside {
 public:
  PacedAside(const Context& context, io::Aside& thread, BackgroundBudget::Priority priority)
      : clock_(context.env.clock),
        thread_(thread),
        budget_(context.budget),
        priority_(priority),
        timer_(context.env.loop) {}

  void Run(io::Task work, io::Task then) override;

 private:
  void Rest(Duration cpu_time, io::Task then);
  void Resume();

  const io::Clock& clock_;
  io::Aside& thread_;
  const std::shared_ptr<BackgroundBudget> budget_;
  const BackgroundBudget::Priority priority_;
  std::deque<std::pair<Instant, io::Task>> resting_;  // continuations keep the order of their work
  Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::node
