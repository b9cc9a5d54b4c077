#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/prng.h"
#include "io/file_system.h"
#include "io/sim/disk/sim_engine_images.h"
#include "io/sim/faults.h"
#include "stores/state/engine.h"

namespace metasrv::io {

struct SimEngineOptions {
  std::string directory;  // created when missing
  bool read_only = false;
  std::uint64_t seed = 0;
  EngineFaults faults = {};
  // Called after each successful fsync of the file CURRENT, including the one in Open. May be empty.
  std::function<void(SimEngineImages::Number)> on_synced;
};

// The simulator's replacement for RocksDB, which keeps the rows in persistent maps in memory. A durable change
// registers an image of all rows, then writes the image's number to the file CURRENT and fsyncs it. After one failed
// file system call, every change fails. Not thread-safe.
class SimEngine final : public stores::StateEngine {
 public:
  // `images` and `files` must outlive the engine. Errors: those of an EngineOpener.
  [[nodiscard]] static Result<std::shared_ptr<SimEngine>> Open(SimEngineOptions options, SimEngineImages& images,
                                                               FileSystem& files);

  [[nodiscard]] Result<std::optional<std::string>> Get(stores::Generation generation, std::string_view key) override;
  [[nodiscard]] std::unique_ptr<const stores::FrozenRows> Freeze(stores::Generation generation) override;
  [[nodiscard]] std::unique_ptr<stores::SortedFiles> NewFiles(stores::FileUse use) override;
  [[nodiscard]] Result<void> Write(stores::Generation generation, std::span<const stores::RowChange> changes) override;
  [[nodiscard]] Result<void> Drop(stores::Generation first, stores::Generation end) override;
  [[nodiscard]] Result<void> DropUnread(stores::Generation generation) override;
  [[nodiscard]] Result<void> Flush() override;
  [[nodiscard]] std::unique_ptr<stores::BackgroundCompaction> StartCompaction(stores::Generation generation,
                                                                              stores::CompactionHooks hooks) override;
  [[nodiscard]] stores::StateFileStats FileStats() const override { return {.rows = live_.CurrentRows().size()}; }
  [[nodiscard]] Result<std::map<std::string, std::uint64_t>> LiveFiles() const override {
    return std::map<std::string, std::uint64_t>{{options_.directory, 0}};
  }
  [[nodiscard]] const std::string& directory() const override { return options_.directory; }

 private:
  class Files;
  class FakeCompaction;

  SimEngine(SimEngineOptions options, SimEngineImages& images, SimEngineImages::Number durable);

  // Makes `next` the live image, and also the durable one if `is_synced`.
  [[nodiscard]] Result<void> Change(SimEngineImage next, bool is_synced);
  [[nodiscard]] Result<void> Persist(SimEngineImages::Number number);
  // Notifies the store that a compaction round begins.
  void StartRound(bool is_hinted);

  const SimEngineOptions options_;
  SimEngineImages& images_;
  Prng prng_;
  std::unique_ptr<File> file_;  // the file CURRENT; null when read-only
  SimEngineImage live_;
  SimEngineImages::Number durable_;
  bool has_unsynced_ = false;
  bool has_changed_ = false;  // the rows have changed since the last compaction round
  Result<void> status_;
  stores::CompactionHooks hooks_;  // empty unless compaction is started
};

// Returns an opener that opens SimEngines with `options`, except that its caller supplies `directory` and `read_only`.
[[nodiscard]] stores::EngineOpener SimEngineOpener(SimEngineOptions options, SimEngineImages& images,
                                                   FileSystem& files);

}  // namespace metasrv::io
