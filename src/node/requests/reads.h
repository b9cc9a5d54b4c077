#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/answer.h"
#include "node/client_api.h"
#include "node/driver/raft_driver.h"
#include "node/requests/pending_writes.h"
#include "node/requests/waiting.h"

namespace metasrv::node {

using ReadDone = Answer<ReadResult>;

// The view that follows an early one. All readers of one lag share it.
class FullView {
  friend class Reads;
  std::optional<ReadResult> result_;
  std::vector<ReadDone> waiting_;
  std::vector<ReadDone> redirectable_;
};

// The gate that every answer from the state passes. A read waits for a read index and a time from the leader, and until
// the state contains that many entries. Reads that arrive in one turn of the loop share everything.
//
// Without a confirmation the question is repeated until leader_wait has passed; a repeated question can only name a
// later index, so any answer will do. A confirmed read waits only while its entries arrive or are being applied. While
// a batch is applied off the loop, a reader that accepts an early view gets the present state, with the keys that the
// missing entries may write. Such a reader is a client that can ask the leader instead, so a node that does not lead
// refuses it after half of leader_wait, unless an election is under way.
class Reads {
 public:
  // `can_catch_up`: false while this node knows that it cannot store the next entries.
  // `is_apply_stalled`: see FitnessMonitor::IsApplyStalled.
  Reads(Context& context, RaftDriver& driver, std::function<bool()> can_catch_up,
        std::function<bool()> is_apply_stalled);

  enum class View : std::uint8_t { kFull, kEarly };

  void Add(View view, ReadDone done);
  void Await(const ReadResult& early, Redirect redirect, ReadDone done);
  void OnReadReady(const ReadReady& ready);
  // Leadership has changed.
  void OnView(const RaftView& view);
  // Entries may have been committed or applied.
  void OnQuiet();
  void ServeApplied();
  void Stop();
  // While barred every read fails as if nobody led: the state here is known to be wrong, other nodes' is not.
  void SetBarred(bool barred);

  [[nodiscard]] bool CanCatchUp() const { return can_catch_up_(); }

 private:
  struct Batch {
    std::uint64_t number = 0;
    std::vector<ReadDone> readers;
    std::vector<ReadDone> early_readers;
    std::shared_ptr<FullView> full_view;  // that this batch completes
    std::vector<RequestId> asked;
    Instant since;
    Instant go_on_at;  // to ask again; once answered, to see whether entries arrive
    Instant give_up;
    std::optional<LogIndex> end;  // answered: the index to wait for
    WallMillis time;              // ... and the time that decides what has expired
    LogIndex available_end;       // AvailableEnd() ...
    Instant advanced_at;          // ... and when that last grew

    [[nodiscard]] bool empty() const { return readers.empty() && early_readers.empty() && !full_view; }
  };

  // True if it has answered `done` with a refusal.
  [[nodiscard]] bool Refuse(ReadDone& done);
  void AskNew();
  void Ask(Batch&& batch);
  void Keep(Batch&& batch);
  void GoOn(Batch&& batch);
  [[nodiscard]] bool ShouldRedirect(const Batch& batch) const;
  void RedirectClients(Batch& batch);
  // The entries that this node has applied, or will apply without further input.
  [[nodiscard]] LogIndex AvailableEnd() const;
  void AwaitEntries(Batch&& batch);
  void ServeEarly();
  [[nodiscard]] ReadResult EarlyView(LogIndex end, WallMillis time);
  [[nodiscard]] ReadResult ResultOf(ReadStatus status, WallMillis time = {});
  void Tell(std::vector<ReadDone> readers, const ReadResult& result);
  void Forget(const Batch& batch);
  void End(Batch&& batch, ReadStatus status);
  void FailAll(ReadStatus status);

  Context& context_;
  RaftDriver& driver_;
  Applier& applier_;
  const std::function<bool()> can_catch_up_;
  const std::function<bool()> is_apply_stalled_;
  std::optional<NodeId> leader_;
  Instant leader_since_ = context_.Now();  // when `leader_` last changed
  Batch arriving_;
  std::size_t readers_ = 0;  // that are not answered, those that arrive included
  std::uint64_t last_batch_ = 0;
  Waiting<std::uint64_t, Batch> batches_;
  Waiting<RequestId, std::uint64_t> questions_;  // the batches that they were asked for
  LogIndex served_end_;
  PendingWrites pending_;
  std::set<std::pair<LogIndex, std::uint64_t>> early_batches_;  // answered, with early readers: their ends and numbers
  std::pair<LogIndex, std::weak_ptr<FullView>> last_full_view_;
  bool had_early_reader_ = false;  // since the last large entry
  bool barred_ = false;
};

}  // namespace metasrv::node
