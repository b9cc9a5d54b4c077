#include "restore/archive_source.h"

#include <utility>

#include "common/result.h"
#include "restore/full_reader.h"

namespace metasrv::restore {

ArchiveSource::ArchiveSource(const archive::Bucket& bucket, const archive::Plan& plan, bool has_base)
    : bucket_(bucket), plan_(plan), has_base_(has_base) {}

io::Result<void> ArchiveSource::LoadBase(ScratchState& state, io::Worker& reader, const OnRows& on_rows) {
  logs_.Prefetch();
  return has_base_ ? io::Result<void>() : ReadFull(bucket_, plan_.base, &state, reader, on_rows);
}

io::Result<Chunk> ArchiveSource::Next() {
  ASSIGN_OR_RETURN(auto loaded, logs_.Next());
  if (!loaded) return Chunk();
  const std::string name = NameOf(loaded->log);
  Chunk chunk{.entries = std::move(loaded->content.entries), .location = " in the object '" + name + "'"};
  chunk.entries.erase(chunk.entries.begin(), chunk.entries.begin() + static_cast<std::ptrdiff_t>(loaded->overlap));
  const LogIndex last = chunk.entries.back().entry.id.index;
  for (; !checkpoints_.empty() && checkpoints_.front().at.index <= last; checkpoints_ = checkpoints_.subspan(1)) {
    const archive::FullBackup& full = checkpoints_.front();
    chunk.hashes.push_back({full.at.index, full.state_hash, NameOf(full)});
  }
  if (const auto& hash = loaded->content.state_hash) chunk.hashes.push_back({last, *hash, name});
  return chunk;
}

}  // namespace metasrv::restore
