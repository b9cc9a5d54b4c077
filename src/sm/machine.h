#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "log.pb.h"
#include "meta.pb.h"
#include "sm/applied.h"
#include "sm/dedup.h"
#include "sm/epochs.h"
#include "sm/knobs.h"
#include "sm/reply_budget.h"
#include "sm/state_hash.h"
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

class BulkEntry;
class Overlay;

// One committed log entry as the state machine sees it. Exactly one of the three: a serialized pb::Command, a
// membership, or neither (blank).
struct LogEntry {
  LogId id;
  std::string_view command;
  const meta::Membership* membership = nullptr;
  const pb::MembershipIdentity* identity = nullptr;  // of the membership; none when it came from a backup
  bool is_awaited = true;                            // somebody reads the reply; else it may lack responses
  std::uint64_t reply_bytes_max =
      knobs.reply_bytes_max;  // of the records in an awaited reply; no less than this default
  // `command`, if the caller has parsed it.
  const pb::Command* parsed = nullptr;
};

// The replicated state machine (kv-semantics.md §1-§9): a pure function of (state, entry). Time comes from the entries
// only.
class Machine {
 public:
  // `store` must outlive the machine; the machine is its only writer.
  explicit Machine(Store& store);

  // Applies entries in log order and writes one atomic batch that includes the last applied id. Visible when it
  // returns. A command that can not be parsed is skipped: whether it can depends on its bytes alone, so that every
  // replica does the same. Requires: each entry's index is one more than the last applied one (any index for the first
  // ever applied). Errors: none when the disk failed; the node must stop.
  [[nodiscard]] std::optional<std::vector<Applied>> Apply(std::span<const LogEntry> entries);

  // The same with bounded work and memory (decision 0041): TryDraft, or Begin and Draft::Apply on any thread; then
  // Adopt. Requires: nothing is applied and the state is not replaced meanwhile, or the draft is dropped.
  class Draft;
  // Applies all of `entries` without blocking; none when that takes more than `budget`, or needs the disk. The work is
  // subtracted from `budget` in either case.
  [[nodiscard]] std::optional<Draft> TryDraft(std::span<const LogEntry> entries, WorkLimit& budget) const;
  // The same with `rows`, a cache of the store, in its place.
  [[nodiscard]] std::optional<Draft> TryDraft(const Reader& rows, std::span<const LogEntry> entries,
                                              WorkLimit& budget) const;
  [[nodiscard]] Draft Begin() const;
  // Requires: a draft that needs a commit has had it.
  [[nodiscard]] std::optional<std::vector<Applied>> Adopt(Draft draft);

  [[nodiscard]] std::optional<LogId> last_applied() const { return facts_.last_applied; }
  [[nodiscard]] const pb::StoredMembership& last_membership() const { return *facts_.last_membership; }
  // Returns the index of the entry that last removed `node` from the cluster, or 0 if the state records none.
  [[nodiscard]] LogIndex LastRemovalOf(NodeId node) const;
  [[nodiscard]] Seq last_seq() const { return Seq(facts_.last_seq); }
  [[nodiscard]] bool is_seq_raise_due() const { return facts_.is_seq_raise_due; }
  // No applied entry carries a later time.
  [[nodiscard]] WallMillis log_time() const { return WallMillis(facts_.log_time_ms); }

  // The state hash (state_hash.h), as of the last applied entry. Stored in the same batch as what it stands for.
  [[nodiscard]] std::uint64_t state_hash() const { return facts_.state_hash; }

  // How many rows the state has, as of the last applied entry. Stored likewise.
  [[nodiscard]] const RowCounts& row_counts() const { return facts_.row_counts; }

  // Marks the state as wrong, and why (layout.h). A replaced state is not marked any more.
  // Errors: false when the disk failed; the node must stop.
  [[nodiscard]] bool MarkQuarantined(const std::string& reason);

  // Reads the cached scalars again, after the store was replaced by an installed snapshot.
  void Reload();

 private:
  // What entries change beside the rows of clients.
  struct Facts {
    std::optional<LogId> last_applied;
    std::shared_ptr<const pb::StoredMembership> last_membership;
    std::shared_ptr<const Epochs> epochs;
    std::uint64_t last_seq = 0;
    bool is_seq_raise_due = false;
    std::uint64_t log_time_ms = 0;
    std::uint64_t state_hash = 0;
    std::optional<std::uint64_t> stored_hash;
    RowCounts row_counts;
    KnownRequests known_requests;
    std::uint64_t expire_floor_ms = 0;  // no row of the expiry index is smaller; saves looking for nothing
  };
  // What entries do. If the meter ends the attempt, `applied` has the entries before that, and the rest is void.
  struct Outcome {
    Facts facts;
    std::vector<Applied> applied = {};
    WriteBatch changes = {};
  };
  struct Scratch;
  // `facts` are those of `stored`. `bulk`: see Overlay.
  [[nodiscard]] static Outcome Run(const Reader& stored, const Facts& facts, std::span<const LogEntry> entries,
                                   WorkMeter& meter, Scratch& scratch, BulkEntry* bulk = nullptr);
  [[nodiscard]] static Applied RunEntry(Overlay& state, Facts& facts, const LogEntry& entry,
                                        google::protobuf::Arena& arena);
  [[nodiscard]] static WriteBatch TakeRows(Overlay& state, const Facts& before, Facts& facts);

  Store& store_;
  Facts facts_;
};

// Entries that are applied to a frozen view of the state.
class Machine::Draft {
 public:
  // Applies as many of the first `entries` as fit into `limit`. If not even one fits, it applies that one as a bulk
  // entry. Blocks. After `cancelled` is set it returns soon, and the draft must be dropped.
  // Requires: made by Begin; called once; `entries` is not empty.
  void Apply(std::span<const LogEntry> entries, WorkLimit limit, const std::atomic<bool>& cancelled);

  // What Adopt writes. A write-back cache takes its rows out.
  [[nodiscard]] WriteBatch& changes() { return outcome_.changes; }

  // The working memory of Apply. Freeing that of a large entry takes milliseconds, for which no reply should wait.
  [[nodiscard]] std::shared_ptr<const void> TakeScratch() { return std::move(scratch_); }

  // Its rows are in a BulkWrite. Commit makes them visible, so `done` must adopt the draft.
  [[nodiscard]] bool needs_commit() const { return bulk_write_ != nullptr; }
  // See BulkWrite::Commit. The draft must live until `done` runs.
  void Commit(std::move_only_function<void(bool ok)> done) { bulk_write_->Commit(std::move(done)); }

 private:
  friend class Machine;
  explicit Draft(Outcome outcome) : outcome_(std::move(outcome)) {}
  void ApplyInBulk(const LogEntry& entry, WorkLimit limit, const std::atomic<bool>& cancelled);
  // Leaves few rows to Adopt, and gives many to the BulkWrite.
  void PrepareRows();

  Outcome outcome_;
  std::shared_ptr<const Snapshot> view_;  // let go as soon as it was read
  std::unique_ptr<BulkWrite> bulk_write_;
  std::shared_ptr<const void> scratch_;
};

}  // namespace metasrv::sm
