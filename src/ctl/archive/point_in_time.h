#pragma once

#include <expected>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>

#include "ctl/archive/open_archive.h"
#include "ctl/archive/temp_state.h"
#include "ctl/command_line.h"

namespace metasrv::ctl {

// The point of an archive that --from and its flags name, and the state that the cluster had there.
class PointInTime {
 public:
  // Lists the archive and finds the point; reads no object and writes nothing. The arguments outlive the result.
  [[nodiscard]] static std::expected<PointInTime, std::string> Find(const ArchiveSource& source,
                                                                    const ArchiveBackend& backend,
                                                                    const Terminal& terminal);

  // `interval`, of the catalog of `opened`, holds `target`. `index_flag`: how the command takes an index, for errors.
  PointInTime(const ArchiveSource& source, std::shared_ptr<OpenArchive> opened, const archive::Target& target,
              const archive::Interval& interval, std::string index_flag);

  // The URL and the target, as lines of a command's preamble.
  [[nodiscard]] std::string Preamble() const;

  // Builds the state from the newest good full backup before the point, in --temp-dir or else in `temp_dir`.
  [[nodiscard]] std::expected<std::unique_ptr<TempState>, std::string> Replay(const std::string& temp_dir);
  // The same from the first good one of `bases`. `on_applied` may be empty; it sees the entries after that backup.
  [[nodiscard]] std::expected<std::unique_ptr<TempState>, std::string> ReplayFrom(
      std::span<const archive::FullBackup> bases, const std::string& temp_dir,
      const archive::ScratchState::OnApplied& on_applied);

  // What a replay has reached: as lines, and for --output json.
  [[nodiscard]] std::string Text(const archive::Replayed& replayed) const;
  [[nodiscard]] nlohmann::ordered_json Json(const archive::Replayed& replayed) const;

  [[nodiscard]] const archive::Catalog& catalog() const { return archive_->catalog(); }
  [[nodiscard]] const archive::HistoryId& history() const { return interval_->history(); }

 private:
  void WarnOfNewerHistories() const;
  [[nodiscard]] std::string Explain(const ReplayFailure& failure) const;
  [[nodiscard]] std::expected<void, std::string> CheckHashes(const archive::Replayed& replayed) const;

  const ArchiveSource* source_;
  std::shared_ptr<OpenArchive> archive_;
  archive::Target target_;
  const archive::Interval* interval_;  // of the archive's catalog
  std::string index_flag_;
};

}  // namespace metasrv::ctl
