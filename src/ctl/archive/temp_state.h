#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "archive/replay.h"
#include "ctl/archive/open_archive.h"
#include "ctl/archive/temp_directory.h"

namespace metasrv::ctl {

// For a command whose result is on no disk: $TMPDIR, or /var/tmp, because /tmp is often in memory.
[[nodiscard]] std::string DefaultTempDir();

struct ReplayFailure {
  enum class Part : std::uint8_t { kTempState, kFullBackup, kLog };

  Part part{};
  io::Error error;
  // For kLog: the last entry that was applied.
  LogIndex last_good_index = {};
  WallMillis last_good_time = {};

  // The object is bad or gone, and another attempt would not help.
  [[nodiscard]] bool IsOfObject() const {
    return part != Part::kTempState &&
           (error.kind == io::ErrorKind::kCorrupt || error.kind == io::ErrorKind::kNotFound);
  }
};

// The state that one replay has built, in a temporary directory.
class TempState {
 public:
  // An empty state in a new directory in `parent`.
  [[nodiscard]] static std::expected<std::unique_ptr<TempState>, ReplayFailure> Create(const ArchiveBackend& backend,
                                                                                       const Terminal& terminal,
                                                                                       const std::string& parent);
  // Runs `plan` in a new directory in `parent`, and shows progress. `on_applied` may be empty.
  [[nodiscard]] static std::expected<std::unique_ptr<TempState>, ReplayFailure> Replay(
      OpenArchive& from, const archive::Plan& plan, const std::string& parent,
      const archive::ScratchState::OnApplied& on_applied = {});

  [[nodiscard]] archive::ScratchState& scratch() { return *scratch_; }
  // Requires: a write to scratch() has failed.
  [[nodiscard]] ReplayFailure failure() const;

  // Both require: made by Replay. `rows` counts records and expiry entries.
  [[nodiscard]] const archive::Replayed& replayed() const { return replayed_; }
  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  // Must not outlive this.
  [[nodiscard]] std::shared_ptr<const sm::Reader> Snapshot() const { return store_->store().NewSnapshot(); }

 private:
  [[nodiscard]] std::expected<void, ReplayFailure> Fill(OpenArchive& from, const archive::Plan& plan,
                                                        const archive::ScratchState::OnApplied& on_applied);

  std::unique_ptr<TempDirectory> directory_;
  std::unique_ptr<ScratchStore> store_;
  std::optional<archive::ScratchState> scratch_;
  archive::Replayed replayed_;
  std::uint64_t rows_ = 0;
};

// Tells the operator where temporary states go, and how much space is there.
void SayTempDir(const std::string& parent, const Terminal& terminal);

}  // namespace metasrv::ctl
