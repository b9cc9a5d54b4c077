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
#include "io/real/state/row_key.h"
#include "sm/store.h"

// The interface between the state store and the storage engine below it: RocksDB in production, SimEngine in the
// simulator. tests/io/state_engine_test.cc holds both to it.
namespace metasrv::io {

enum class ReadMode : std::uint8_t {
  kBlocking,
  kUncached,     // blocking, and adds nothing to the block cache
  kNonBlocking,  // stops at data on the disk, and at a long run of tombstones
};

// Iterates over FrozenRows in ascending order of keys. Used by one thread.
class RowCursor {
 public:
  virtual ~RowCursor() = default;
  // Rows with lower <= key < upper; `upper` empty: no upper bound. Requires: !blocked().
  virtual void Seek(std::string_view lower, std::string_view upper) = 0;
  virtual void Next() = 0;  // Requires: Valid()

  [[nodiscard]] virtual bool Valid() const = 0;
  [[nodiscard]] virtual std::string_view key() const = 0;    // Requires: Valid()
  [[nodiscard]] virtual std::string_view value() const = 0;  // Requires: Valid()
  // The cursor stopped before the end. Only in ReadMode::kNonBlocking.
  [[nodiscard]] virtual bool blocked() const = 0;
};

// A snapshot of one generation. A failed read ends the process. May outlive its engine; the destructor may block.
// Thread-safe.
class FrozenRows {
 public:
  explicit FrozenRows(Generation generation) : generation_(generation) {}
  virtual ~FrozenRows() = default;
  FrozenRows(const FrozenRows&) = delete;
  FrozenRows& operator=(const FrozenRows&) = delete;

  // Requires: `mode` may block.
  [[nodiscard]] virtual std::optional<std::string> Get(std::string_view key, ReadMode mode) const = 0;
  [[nodiscard]] virtual std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(
      std::string_view key) const = 0;
  // A cursor at the first row with lower <= key < upper; may be null when there is none. It must not outlive this.
  // Requires: a thread makes no other read while it has a non-blocking cursor.
  [[nodiscard]] virtual std::unique_ptr<RowCursor> Scan(std::string_view lower, std::string_view upper,
                                                        ReadMode mode) const = 0;
  // Reports a long run of tombstones at `key` to compaction.
  virtual void HintTombstones(std::string_view key) const = 0;

  [[nodiscard]] Generation generation() const { return generation_; }

 private:
  const Generation generation_;
};

// Rows in sorted files beside the engine, invisible until they are ingested. After an error, status() keeps it and
// nothing is added or ingested. Every call but status() may block. Used by one thread at a time.
class SortedFiles {
 public:
  // Discards. May run after the engine is gone.
  virtual ~SortedFiles() = default;

  // No value: a tombstone. A key that is not above the previous one begins another file; the later row wins.
  virtual void Add(Generation generation, std::string_view key, std::optional<std::string_view> value) = 0;
  // Completes the present file, which frees its memory and its descriptor.
  virtual void FinishFile() = 0;
  // Makes the rows since the last Ingest or Discard one atomic, durable change. Does nothing if there are none.
  // Requires: the engine lives.
  virtual void Ingest() = 0;
  virtual void Discard() = 0;

  [[nodiscard]] virtual Result<void> status() const = 0;
};

enum class FileUse : std::uint8_t {
  kChanges,
  kWholeState,  // many large files of similar rows
};

struct RowChange {
  std::string_view key;
  std::optional<std::string_view> value;  // none: delete
};

// Compaction calls these on any thread.
struct CompactionHooks {
  // Before a round that reclaims space: the store should flush its rows and renew its snapshot. `is_hinted`: scans have
  // met long runs of tombstones. `has_changed`: the engine has taken a change since the last round.
  std::function<void(bool is_hinted, bool has_changed)> before_round;
  // Compaction has stopped for good.
  std::function<void(Error error)> on_failure;
};

// An engine's compaction, which changes no row. The engine takes no change once this is destroyed. Thread-safe.
class BackgroundCompaction {
 public:
  virtual ~BackgroundCompaction() = default;

  virtual void OnFlushed() = 0;
  // Clients read `generation` from now on.
  virtual void OnSwitched(Generation generation) = 0;
  // Starts the next round at once, after a write that may have deleted much.
  virtual void ReclaimNow() = 0;
  // Backpressure for flushes, and the only call here that blocks: waits while compaction is far behind.
  virtual void WaitForBacklog() = 0;
  // WaitForBacklog returns at once from now on.
  virtual void ReleaseWaiters() = 0;
};

// What the state takes on disk; what is not flushed yet does not count.
struct StateFileStats {
  std::uint64_t data_bytes = 0;
  std::uint64_t index_bytes = 0;
  std::uint64_t blocks = 0;
  std::uint64_t rows = 0;          // deleted and replaced ones included, until they are compacted away
  std::uint64_t cache_hits = 0;    // blocks of data found in the block cache since the start ...
  std::uint64_t cache_misses = 0;  // ... and read from a file
};

// An ordered map from (generation, key) to bytes. Thread-safe. Every call but NewFiles and directory() may block.
//
// Durability:
// - A change is a Write, a Drop or an ingestion. It is atomic, and visible to every later Get and Freeze.
// - A crash leaves a prefix of the changes. The prefix includes every change up to the last successful Flush or
//   ingestion. A change that has failed may be part of it.
// - What an engine shows when it has been opened for writing is durable.
// - An error is never answered as an absent row or as an empty engine.
class StateEngine {
 public:
  virtual ~StateEngine() = default;

  [[nodiscard]] virtual Result<std::optional<std::string>> Get(Generation generation, std::string_view key) = 0;
  [[nodiscard]] virtual std::unique_ptr<const FrozenRows> Freeze(Generation generation) = 0;

  [[nodiscard]] virtual std::unique_ptr<SortedFiles> NewFiles(FileUse use) = 0;
  // Slower than an ingestion for many rows, and not durable yet.
  [[nodiscard]] virtual Result<void> Write(Generation generation, std::span<const RowChange> changes) = 0;
  // Deletes the generations [first, end); their snapshots stay readable. Not durable yet.
  [[nodiscard]] virtual Result<void> Drop(Generation first, Generation end) = 0;
  // Deletes a generation that has no snapshot, and frees its space at once. Not atomic: a crash leaves any of its rows.
  [[nodiscard]] virtual Result<void> DropUnread(Generation generation) = 0;
  [[nodiscard]] virtual Result<void> Flush() = 0;

  // Clients read `generation`. Requires: called once, on an engine that is open for writing and outlives the result.
  [[nodiscard]] virtual std::unique_ptr<BackgroundCompaction> StartCompaction(Generation generation,
                                                                              CompactionHooks hooks) = 0;

  [[nodiscard]] virtual StateFileStats FileStats() const = 0;
  // The paths that a restart needs now, each with the least size that its file has.
  [[nodiscard]] virtual Result<std::map<std::string, std::uint64_t>> LiveFiles() const = 0;
  [[nodiscard]] virtual const std::string& directory() const = 0;
};

// Opens the engine in `directory`, or creates it. `read_only`: changes nothing on the disk, and creates nothing.
// Errors: kCorrupt, kIo, kNoSpace, kIncompatible, kNotFound.
using EngineOpener = std::function<Result<std::shared_ptr<StateEngine>>(const std::string& directory, bool read_only)>;

}  // namespace metasrv::io
