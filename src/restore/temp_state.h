#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "restore/replay.h"
#include "restore/temp_directory.h"

namespace metasrv::stores {
class NewContent;
class WaitingLoop;
}  // namespace metasrv::stores

namespace metasrv::restore {

// Why a replay has failed, and in which part: the temporary state, the restored directory, the base backup or the log.
struct Failure {
  enum class Part : std::uint8_t { kTempState, kTarget, kBase, kLog };
  Part part{};
  io::Error error;
  // For kLog: the last entry that was applied.
  LogIndex last_good_index = {};
  WallMillis last_good_time = {};

  // Returns true if the source is corrupt or missing, so that a retry would not help.
  [[nodiscard]] bool IsSourceLost() const {
    return (part == Part::kBase || part == Part::kLog) &&
           (error.kind == io::ErrorKind::kCorrupt || error.kind == io::ErrorKind::kNotFound);
  }
};

// A ScratchState on the disk: in a temporary directory of its own, or in the directory that a restore fills.
class TempState {
 public:
  // Creates an empty state in a new directory in `parent`.
  [[nodiscard]] static std::expected<std::unique_ptr<TempState>, Failure> Create(const stores::Backend& backend,
                                                                                 const std::string& parent,
                                                                                 const Warn& warn);
  // Creates an empty state in `target` (NewContent::LendToReplay), which must outlive it.
  [[nodiscard]] static std::expected<std::unique_ptr<TempState>, Failure> CreateIn(stores::NewContent& target,
                                                                                   io::Workers& workers);
  explicit TempState(io::Workers& workers);
  ~TempState();

  // Runs restore::Replay on this state.
  [[nodiscard]] std::expected<void, Failure> Replay(Source& source, const archive::Target& until,
                                                    const Observer& observer = {});

  [[nodiscard]] ScratchState& scratch() { return scratch_.value(); }
  // Requires: a write to scratch() has failed.
  [[nodiscard]] Failure failure() const;
  // replayed() and rows() require that Replay has succeeded. rows() counts records and expiry entries.
  [[nodiscard]] const Replayed& replayed() const { return replayed_; }
  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  // The snapshot must not outlive this object.
  [[nodiscard]] std::shared_ptr<const sm::Reader> Snapshot() const { return store_->NewSnapshot(); }

 private:
  io::Workers& workers_;
  // The next three are null for a state in a restore's target.
  std::unique_ptr<TempDirectory> directory_;
  std::unique_ptr<stores::WaitingLoop> loop_;
  std::unique_ptr<stores::StateStore> own_store_;
  stores::StateStore* store_ = nullptr;
  std::optional<ScratchState> scratch_;
  Replayed replayed_;
  std::uint64_t rows_ = 0;
};

// Returns the Wait function for a ScratchState whose store posts its completions to `loop`.
[[nodiscard]] ScratchState::Wait WaitOn(stores::WaitingLoop& loop);

}  // namespace metasrv::restore
