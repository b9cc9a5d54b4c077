#pragma once

#include <span>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "replay/source.h"

namespace metasrv::replay {

// A full backup and the log objects after it.
// Errors: those of ObjectReader; kCorrupt when a log object does not continue the entries before it.
class ArchiveSource final : public Source {
 public:
  // Both outlive the source.
  ArchiveSource(const archive::Bucket& bucket, const archive::Plan& plan);

  io::Result<void> LoadBase(ScratchState& state, io::Worker& reader, const std::function<void()>& on_row) override;
  io::Result<Chunk> Next() override;

 private:
  [[nodiscard]] bool IsContinuedBy(const archive::LogContent& content, std::size_t known) const;

  const archive::Bucket& bucket_;
  const archive::Plan& plan_;
  std::span<const archive::LogObject> logs_ = plan_.logs;                 // not yet read
  std::span<const archive::FullBackup> checkpoints_ = plan_.checkpoints;  // not yet reached
  LogId last_;                                                            // that was read
  WallMillis time_;                                                       // of the previous log object; 0: not known
};

}  // namespace metasrv::replay
