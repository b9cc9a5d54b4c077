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

// Owns the state machine, and applies committed entries to it: on the loop while that takes little and needs no disk,
// otherwise on the apply thread, one batch at a time (decision 0041). It drafts a large entry during its replication.
//
//   state            leaves when                       for
//   kIdle            the next entry is large           kDraftingAhead
//                    a batch is too much for the loop  kDrafting, or kAwaitingFlush if the store is backlogged
//   kDraftingAhead   the draft is done                 kDraftedAhead
//   k...Ahead        the entry is committed            kDrafting; kIdle if another entry has replaced it
//   kAwaitingFlush   the store has flushed             kDrafting
//   kDrafting        the draft is done                 kIdle, or kCommitting if it wrote files
//   kCommitting      the store has ingested them       kIdle
class Applier {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // A client waits for the reply to this entry.
    [[nodiscard]] virtual bool IsAwaited(const LogId& entry) = 0;
    // The batch `entries` has become readable.
    virtual void OnApplied(std::span<const Entry> entries, std::span<sm::Applied> results) = 0;
    // A background job has ended. The owner runs `step` as it runs its calls of Apply.
    virtual void Resume(io::Task step) = 0;
    virtual void Fail(const Exit& exit) = 0;
  };

  // `import_point`: see ImportPoint::entry.
  Applier(Context& context, const Raft& raft, std::optional<LogId> import_point, Owner& owner);

  // Takes the next committed entries, also while it is busy.
  void Apply(std::vector<Entry> entries);
  // Begins to draft the next entry of the log if that is large. Requires: no snapshot is being installed.
  void DraftAhead();
  // Forgets all entries that are not applied.
  void Drop();
  // A batch will end when exactly `end` entries are applied, unless Drop is called. Requires: applying_end() <= end.
  void EndBatchAt(LogIndex end) { batch_ends_.insert(end); }

  [[nodiscard]] sm::Machine& machine() { return machine_; }
  [[nodiscard]] const sm::Machine& machine() const { return machine_; }
  // The number of applied entries.
  [[nodiscard]] LogIndex applied_end() const { return EndOf(machine_.last_applied()); }
  // A committed batch is being applied off the loop.
  [[nodiscard]] bool is_busy() const { return state_ != State::kIdle && !is_drafting_ahead(); }
  // The end of that batch.
  [[nodiscard]] std::optional<LogIndex> applying_end() const;
  // The next entry is large, and not committed yet.
  [[nodiscard]] bool is_drafting_ahead() const {
    return state_ == State::kDraftingAhead || state_ == State::kDraftedAhead;
  }

 private:
  enum class State : std::uint8_t { kIdle, kDraftingAhead, kDraftedAhead, kAwaitingFlush, kDrafting, kCommitting };
  struct Batch;

  void ApplyWaiting();
  void ResumeAhead();
  [[nodiscard]] std::shared_ptr<Batch> TakeBatch();
  void TryOnLoop(Batch& batch);
  void Enter(State state, std::shared_ptr<Batch> batch);
  void Cancel();
  void AwaitFlush();
  void BeginDraft();
  void OnDrafted(const std::shared_ptr<Batch>& batch);
  void Finish();
  void Adopt(Batch& batch);

  Context& context_;
  const Raft& raft_;
  const std::optional<LogId> import_point_;
  Owner& owner_;
  sm::Machine machine_;
  State state_ = State::kIdle;
  std::shared_ptr<Batch> batch_;  // null in kIdle
  std::deque<Entry> waiting_;     // committed, and behind `batch_`
  std::set<LogIndex> batch_ends_;
  sm::WorkLimit loop_budget_ = context_.options.loop_work;  // what is left for this turn
};

}  // namespace metasrv::node
