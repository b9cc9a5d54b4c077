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
#include "io/real/state/engine.h"
#include "io/sim/disk/sim_engine_images.h"
#include "io/sim/faults.h"

namespace metasrv::io {

struct SimEngineOptions {
  std::string directory;  // created when missing
  bool read_only = false;
  std::uint64_t seed = 0;
  EngineFaults faults = {};
  // Called after each successful fsync of CURRENT, the one of Open included; may be empty.
  std::function<void(SimEngineImages::Number)> on_synced;
};

// The simulator's StateEngine: persistent maps in memory. A durable change registers an image, and overwrites and
// fsyncs the file that names it. After a failed call of the file system every change fails. One thread.
class SimEngine final : public StateEngine {
 public:
  // `images` and `files` outlive the engine. Errors: as of an EngineOpener.
  [[nodiscard]] static Result<std::shared_ptr<SimEngine>> Open(SimEngineOptions options, SimEngineImages& images,
                                                               FileSystem& files);

  [[nodiscard]] Result<std::optional<std::string>> Get(Generation generation, std::string_view key) override;
  [[nodiscard]] std::unique_ptr<const FrozenRows> Freeze(Generation generation) override;
  [[nodiscard]] std::unique_ptr<SortedFiles> NewFiles(FileUse use) override;
  [[nodiscard]] Result<void> Write(Generation generation, std::span<const RowChange> changes) override;
  [[nodiscard]] Result<void> Drop(Generation first, Generation end) override;
  [[nodiscard]] Result<void> DropUnread(Generation generation) override;
  [[nodiscard]] Result<void> Flush() override;
  [[nodiscard]] std::unique_ptr<BackgroundCompaction> StartCompaction(Generation generation,
                                                                      CompactionHooks hooks) override;
  [[nodiscard]] StateFileStats FileStats() const override { return {.rows = live_.CurrentRows().size()}; }
  [[nodiscard]] Result<std::map<std::string, std::uint64_t>> LiveFiles() const override {
    return std::map<std::string, std::uint64_t>{{options_.directory, 0}};
  }
  [[nodiscard]] const std::string& directory() const override { return options_.directory; }

 private:
  class Files;
  class Rounds;

  SimEngine(SimEngineOptions options, SimEngineImages& images, SimEngineImages::Number durable);

  // Makes `next` the live image, and with `is_synced` the durable one.
  [[nodiscard]] Result<void> Change(SimEngineImage next, bool is_synced);
  [[nodiscard]] Result<void> Persist(SimEngineImages::Number number);
  void StartRound(bool is_hinted);

  const SimEngineOptions options_;
  SimEngineImages& images_;
  Prng prng_;
  std::unique_ptr<File> file_;  // CURRENT; null when read-only
  SimEngineImage live_;
  SimEngineImages::Number durable_;
  bool has_unsynced_ = false;
  bool has_changed_ = false;  // since the last round
  Result<void> status_;
  CompactionHooks hooks_;  // empty unless compaction runs
};

// Opens SimEngines with `options`, but for their directory and `read_only`.
[[nodiscard]] EngineOpener SimEngineOpener(SimEngineOptions options, SimEngineImages& images, FileSystem& files);

}  // namespace metasrv::io
