#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/event_loop.h"
#include "sm/store.h"

namespace rocksdb {
class Env;
}

namespace metasrv::io {

struct RocksStateOptions {
  std::string directory;  // created when missing
  std::size_t block_cache_bytes = std::size_t{64} << 20U;
  std::size_t table_bytes = std::size_t{32} << 20U;  // of rows in memory; up to two tables are kept
  // Nothing on the disk is changed, and writes fail. Requires: there is a state in `directory`.
  bool read_only = false;
  rocksdb::Env* env = nullptr;  // not owned; null: the operating system's
  // Called on the loop when more has become durable, behind the completion of the flush or the install; may be empty.
  std::function<void()> on_durable;
  // How often the store flushes its rows and looks for space to reclaim.
  std::chrono::milliseconds reclaim_interval{8'000};
  // Memory for the block cache, which is released with free(). Null: operator new.
  void* (*allocate_block)(std::size_t bytes) = nullptr;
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

// The state machine's storage (docs/STORAGE.md): the newest rows in memory, the others in a RocksDB. No write-ahead
// log: rows become durable in the order of the writes, so the disk always holds the effect of a prefix of the batches,
// and the Raft log replays the rest.
//
// Rows carry the number of the generation they belong to; an installed snapshot is a new generation, and replacing the
// state is one batch that makes it the current one.
class RocksStateStore final : public sm::Store {
 public:
  // `loop` runs the completions and must outlive the store.
  // Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] static std::expected<std::unique_ptr<RocksStateStore>, Error> Open(const RocksStateOptions& options,
                                                                                   EventLoop& loop);
  // Flushes what was written, unless the store is poisoned. Completions that have not run by then never do. Requires:
  // snapshots, iterators and installers are gone; called on the loop, or after it stopped.
  ~RocksStateStore() override;
  RocksStateStore(const RocksStateStore&) = delete;
  RocksStateStore& operator=(const RocksStateStore&) = delete;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;
  void GetMany(std::span<const std::string> keys, const RowVisitor& visit) const override;
  [[nodiscard]] bool Write(sm::WriteBatch batch) override;
  [[nodiscard]] bool IsBacklogged() const override;
  [[nodiscard]] std::unique_ptr<sm::BulkWrite> NewBulkWrite() override;
  void Flush(std::move_only_function<void(bool ok)> done) override;
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> NewSnapshot() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller() override;
  [[nodiscard]] std::optional<std::string> Staged() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller() override;

  // Thread-safe; cheap enough for every scrape of the metrics.
  [[nodiscard]] StateFileStats FileStats() const;

  // What the first disk error was; none while the store is well. For the operator.
  [[nodiscard]] std::optional<Error> failure() const;

 private:
  class Impl;
  class Bulk;
  explicit RocksStateStore(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::io
