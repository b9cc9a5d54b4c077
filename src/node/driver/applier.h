#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "consensus/raft.h"
#include "node/context.h"
#include "sm/machine.h"

namespace metasrv::node {

// Owns the state machine, and applies committed entries to it, one batch at a time (decision 0041). A batch runs on the
// event loop if it is cheap and needs no disk access, and otherwise on the apply thread. Executing a batch yields a
// sm::Machine::Draft, which changes nothing until it is adopted. So a large entry is executed speculatively, while it
// is still being replicated.
//
//   state             event                               next state
//   kIdle             the next entry is large             kSpeculating
//                     a batch is too costly for the loop  kExecuting, or kAwaitingFlush if the store is backlogged
//   kSpeculating      the execution has ended             kSpeculated
//   kSpeculating/-ed  the entry is committed              kExecuting; kIdle if another entry has replaced it
//   kAwaitingFlush    the store has flushed               kExecuting
//   kExecuting        the execution has ended             kIdle, or kCommitting if it wrote files
//   kCommitting       the store has ingested the files    kIdle
class Applier {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // Returns whether a client waits for the reply to `entry`.
    [[nodiscard]] virtual bool IsAwaited(const LogId& entry) = 0;
    // Called when the batch `entries` is applied, and visible to reads.
    virtual void OnApplied(std::span<const Entry> entries, std::span<sm::Applied> results) = 0;
    // Called when a background job has ended. The owner must run `step` in the same way as it runs its calls of Apply.
    virtual void Resume(io::Closure step) = 0;
    virtual void Fail(const Exit& exit) = 0;
  };

  // `import_point` is the result of ImportPoint::entry() for the recovered log.
  Applier(Context& context, const Raft& raft, std::optional<LogId> import_point, Owner& owner);

  // Queues the next committed entries. May be called while the applier is busy.
  void Apply(std::vector<Entry> entries);
  // Starts to execute the next entry of the log speculatively, if it is large. Requires: no snapshot is being
  // installed.
  void Speculate();
  // Forgets all entries that are not applied.
  void Drop();
  // Makes a batch end when exactly `end` entries are applied, unless Drop is called. Requires: applying_end() <= end.
  void EndBatchAt(LogIndex end) { batch_ends_.insert(end); }

  [[nodiscard]] sm::Machine& machine() { return machine_; }
  [[nodiscard]] const sm::Machine& machine() const { return machine_; }
  // The number of applied entries.
  [[nodiscard]] LogIndex applied_end() const { return EndOf(machine_.last_applied()); }
  // Returns whether a committed batch is being applied off the event loop.
  [[nodiscard]] bool is_busy() const { return state_ != State::kIdle && !is_speculating(); }
  // Returns for how long the current batch has been waiting for a flush or an ingestion, or 0.
  [[nodiscard]] Duration DiskWait() const;
  // Returns the index after the batch that is being applied off the loop, or nullopt if there is none.
  [[nodiscard]] std::optional<LogIndex> applying_end() const;
  // Returns whether the current batch is a large entry that is not committed yet.
  [[nodiscard]] bool is_speculating() const { return state_ == State::kSpeculating || state_ == State::kSpeculated; }

 private:
  enum class State : std::uint8_t { kIdle, kSpeculating, kSpeculated, kAwaitingFlush, kExecuting, kCommitting };
  struct Batch;

  void ApplyWaiting();
  void ConfirmSpeculation();
  [[nodiscard]] std::shared_ptr<Batch> TakeBatch();
  void TryOnLoop(Batch& batch);
  void Enter(State state, std::shared_ptr<Batch> batch);
  void Cancel();
  void AwaitFlush();
  void BeginExecution();
  void OnExecuted(const std::shared_ptr<Batch>& batch);
  void Finish();
  void Adopt(Batch& batch);

  Context& context_;
  const Raft& raft_;
  const std::optional<LogId> import_point_;
  Owner& owner_;
  sm::Machine machine_;
  State state_ = State::kIdle;
  Instant disk_wait_since_;                                 // when kAwaitingFlush or kCommitting was entered
  std::shared_ptr<Batch> batch_;                            // null in kIdle
  std::deque<Entry> waiting_;                               // committed entries that follow `batch_`
  std::set<LogIndex> batch_ends_;                           // the indexes that were passed to EndBatchAt
  sm::WorkLimit loop_budget_ = context_.options.loop_work;  // the work that this turn of the loop may still do
};

}  // namespace metasrv::node
