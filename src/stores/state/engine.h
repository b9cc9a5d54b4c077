#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "io/error.h"
#include "sm/store.h"
#include "stores/state/row_key.h"

// The interface between the state store and the storage engine below it: RocksDB in production, SimEngine in the
// simulator. tests/io/state_engine_test.cc checks both against this contract.
namespace metasrv::stores {

enum class ReadMode : std::uint8_t {
  kBlocking,
  kUncached,     // blocking, and adds nothing to the block cache
  kNonBlocking,  // stops before it would wait for the disk or skip a long run of tombstones
};

// Iterates over FrozenRows in ascending order of keys. Used by one thread.
class RowCursor {
 public:
  virtual ~RowCursor() = default;
  // Moves to the first row with lower <= key < upper. An empty `upper` means no upper bound. Requires: !blocked().
  virtual void Seek(std::string_view lower, std::string_view upper) = 0;
  virtual void Next() = 0;  // Requires: Valid()

  [[nodiscard]] virtual bool Valid() const = 0;
  [[nodiscard]] virtual std::string_view key() const = 0;    // Requires: Valid()
  [[nodiscard]] virtual std::string_view value() const = 0;  // Requires: Valid()
  // Returns whether the cursor stopped early to avoid blocking, which happens only in ReadMode::kNonBlocking.
  [[nodiscard]] virtual bool blocked() const = 0;
};

// An immutable snapshot of one generation in the engine. A failed read exits the process. The snapshot may outlive its
// engine, and its destructor may block. Thread-safe.
class FrozenRows {
 public:
  explicit FrozenRows(Generation generation) : generation_(generation) {}
  virtual ~FrozenRows() = default;
  FrozenRows(const FrozenRows&) = delete;
  FrozenRows& operator=(const FrozenRows&) = delete;

  // Requires: `mode` is not kNonBlocking.
  [[nodiscard]] virtual std::optional<std::string> Get(std::string_view key, ReadMode mode) const = 0;
  [[nodiscard]] virtual std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(
      std::string_view key) const = 0;
  // Returns a cursor at the first row with lower <= key < upper, or possibly null if there is no such row. The cursor
  // must not outlive this snapshot. Requires: a thread makes no other read while it has a non-blocking cursor.
  [[nodiscard]] virtual std::unique_ptr<RowCursor> Scan(std::string_view lower, std::string_view upper,
                                                        ReadMode mode) const = 0;
  // Reports a long run of tombstones at `key` to compaction.
  virtual void HintTombstones(std::string_view key) const = 0;

  [[nodiscard]] Generation generation() const { return generation_; }

 private:
  const Generation generation_;
};

// Writes rows into sorted files, which stay invisible until the engine ingests them. After an error, status() keeps
// that error, and nothing more is added or ingested. Every call but status() may block. Used by one thread at a time.
class SortedFiles {
 public:
  // Discards the rows that were not ingested. May run after the engine is destroyed.
  virtual ~SortedFiles() = default;

  // Adds a row, or a tombstone if `value` is nullopt. A key that is not above the previous one starts another file, and
  // the later row wins.
  virtual void Add(Generation generation, std::string_view key, std::optional<std::string_view> value) = 0;
  // Completes the present file, which frees its memory and its descriptor.
  virtual void FinishFile() = 0;
  // Makes the rows since the last Ingest or Discard one atomic, durable change. Does nothing if there are none.
  // Requires: the engine still exists.
  virtual void Ingest() = 0;
  virtual void Discard() = 0;

  [[nodiscard]] virtual io::Result<void> status() const = 0;
};

enum class FileUse : std::uint8_t {
  kChanges,     // a flush or a bulk write
  kWholeState,  // a snapshot install: many large files of similar rows
};

struct RowChange {
  std::string_view key;
  std::optional<std::string_view> value;  // nullopt: delete the row
};

// Callbacks from compaction to the state store. They may run on any thread.
struct CompactionHooks {
  // Called before a round that reclaims space. The store should flush its rows and renew its snapshot. `is_hinted`
  // means that scans have met long runs of tombstones, and `has_changed` that the engine was written since the last
  // round.
  std::function<void(bool is_hinted, bool has_changed)> before_round;
  // Called when an error has stopped compaction permanently.
  std::function<void(io::Error error)> on_failure;
};

// The store's handle to an engine's compaction, which changes no row. The engine accepts no more changes once this
// object is destroyed. Thread-safe.
class BackgroundCompaction {
 public:
  virtual ~BackgroundCompaction() = default;

  virtual void OnFlushed() = 0;
  // Announces that clients read `generation` from now on.
  virtual void OnSwitched(Generation generation) = 0;
  // Starts the next round at once, after a write that may have deleted much.
  virtual void ReclaimNow() = 0;
  // Backpressure for flushes, and the only call here that blocks: waits while compaction is far behind.
  virtual void WaitForBacklog() = 0;
  // Makes current and future calls of WaitForBacklog return at once.
  virtual void ReleaseWaiters() = 0;
};

// Statistics of the state's files. Rows that are not flushed yet do not count.
struct StateFileStats {
  std::uint64_t data_bytes = 0;
  std::uint64_t index_bytes = 0;
  std::uint64_t blocks = 0;
  std::uint64_t rows = 0;          // includes deleted and replaced rows until they are compacted away
  std::uint64_t cache_hits = 0;    // data blocks found in the block cache since the engine was opened
  std::uint64_t cache_misses = 0;  // data blocks read from a file since the engine was opened
};

// An ordered map from (generation, key) to bytes. Thread-safe. Every call but NewFiles and directory() may block.
//
// Durability:
// - A change is a Write, a Drop or an ingestion. It is atomic, and visible to every later Get and Freeze.
// - A crash leaves a prefix of the changes. The prefix includes every change up to the last successful Flush or
//   ingestion. A change that has failed may be part of it.
// - Everything that an engine contains right after it was opened for writing is durable.
// - An error is never reported as an absent row or as an empty engine.
class StateEngine {
 public:
  virtual ~StateEngine() = default;

  [[nodiscard]] virtual io::Result<std::optional<std::string>> Get(Generation generation, std::string_view key) = 0;
  [[nodiscard]] virtual std::unique_ptr<const FrozenRows> Freeze(Generation generation) = 0;

  [[nodiscard]] virtual std::unique_ptr<SortedFiles> NewFiles(FileUse use) = 0;
  // Applies `changes` atomically, but not yet durably. For many rows this is slower than an ingestion.
  [[nodiscard]] virtual io::Result<void> Write(Generation generation, std::span<const RowChange> changes) = 0;
  // Deletes the generations [first, end), not yet durably. Their snapshots stay readable.
  [[nodiscard]] virtual io::Result<void> Drop(Generation first, Generation end) = 0;
  // Deletes a generation that has no snapshot, and frees its space at once. Not atomic: a crash leaves any of its rows.
  [[nodiscard]] virtual io::Result<void> DropUnread(Generation generation) = 0;
  [[nodiscard]] virtual io::Result<void> Flush() = 0;

  // Starts compaction; `generation` is the one that clients read. Requires: called once, on an engine that is open for
  // writing and outlives the result.
  [[nodiscard]] virtual std::unique_ptr<BackgroundCompaction> StartCompaction(Generation generation,
                                                                              CompactionHooks hooks) = 0;

  [[nodiscard]] virtual StateFileStats FileStats() const = 0;
  // Returns the paths of the files that a restart would need now, each with its minimum size.
  [[nodiscard]] virtual io::Result<std::map<std::string, std::uint64_t>> LiveFiles() const = 0;
  [[nodiscard]] virtual const std::string& directory() const = 0;
};

// Opens or creates the engine in `directory`. With `read_only`, it changes and creates nothing on the disk.
// Errors: kCorrupt, kIo, kNoSpace, kIncompatible, kNotFound.
using EngineOpener =
    std::function<io::Result<std::shared_ptr<StateEngine>>(const std::string& directory, bool read_only)>;

}  // namespace metasrv::stores
