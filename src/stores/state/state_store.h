#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/storage_env.h"
#include "sm/store.h"
#include "stores/log/log_barrier.h"
#include "stores/state/engine.h"

namespace metasrv::stores {

struct StateOptions {
  std::size_t table_bytes = std::size_t{32} << 20U;  // of rows in memory; up to two tables are kept
  // Nothing on the disk is changed, and writes fail.
  bool read_only = false;
  // For tools, which ignore IsBacklogged: Write waits for the disk, so that memory stays bounded. Never on a node.
  bool writes_may_block = false;
  // Called on the loop when more has become durable, behind the completion of the flush or the install; may be empty.
  std::function<void()> on_durable;
  // Rows reach the disk only after the log writes that preceded them. Null for tools, whose log is not replayed. The
  // barrier outlives the store, and the log closes before the store does.
  LogBarrier* log_barrier = nullptr;
};

// The state machine's storage (docs/internals/storage.md): the newest rows in memory, the others in a StateEngine. No
// write-ahead log: rows become durable in the order of the writes, so the disk always holds the effect of a prefix of
// the batches, and the Raft log replays the rest.
//
// Rows carry the number of the generation they belong to; an installed snapshot is a new generation, and replacing the
// state is one batch that makes it the current one.
class StateStore final : public sm::Store {
 public:
  // Blocks. Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] static io::Result<std::unique_ptr<StateStore>> Open(const StateOptions& options,
                                                                    std::shared_ptr<StateEngine> engine,
                                                                    const io::StorageEnv& env);
  // Flushes what was written, unless the store is poisoned or the log has failed. Completions that have not run by then
  // never do. Requires: snapshots, iterators and installers are gone; called on the loop, or after it stopped.
  ~StateStore() override;
  StateStore(const StateStore&) = delete;
  StateStore& operator=(const StateStore&) = delete;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override;
  [[nodiscard]] bool Write(sm::WriteBatch batch) override;
  [[nodiscard]] bool IsBacklogged() const override;
  [[nodiscard]] std::unique_ptr<sm::BulkWrite> NewBulkWrite() override;
  void Flush(std::move_only_function<void(bool ok)> done) override;
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> NewSnapshot() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller() override;
  [[nodiscard]] std::optional<std::string> Staged() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller() override;

  // Thread-safe; cheap enough for every scrape of the metrics, but may block.
  [[nodiscard]] StateFileStats FileStats() const;
  // As LogStore::CheckFiles. An engine opens its tables on demand, so names and sizes are compared.
  [[nodiscard]] io::Result<void> CheckFiles(io::FileSystem& files) const;

  // What the first disk error was; none while the store is well. For the operator.
  [[nodiscard]] std::optional<io::Error> failure() const;

 private:
  class Impl;
  class Bulk;
  explicit StateStore(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::stores
