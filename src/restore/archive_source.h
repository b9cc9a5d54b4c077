#pragma once

#include <span>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "archive/log_reader.h"
#include "restore/source.h"

namespace metasrv::restore {

// The replay source for an archive: a full backup and the log objects after it.
// Errors: those of ObjectReader and LogReader.
class ArchiveSource final : public Source {
 public:
  // `bucket` and `plan` must outlive the source. With `has_base`, the state is at the plan's base already.
  ArchiveSource(const archive::Bucket& bucket, const archive::Plan& plan, bool has_base = false);

  io::Result<void> LoadBase(ScratchState& state, io::Worker& reader, const OnRows& on_rows) override;
  io::Result<Chunk> Next() override;

 private:
  const archive::Bucket& bucket_;
  const archive::Plan& plan_;
  const bool has_base_;
  archive::LogReader logs_{bucket_, plan_.logs, plan_.base.at.index, plan_.base.at.term};
  std::span<const archive::FullBackup> checkpoints_ = plan_.checkpoints;  // those that the replay has not reached
};

}  // namespace metasrv::restore
