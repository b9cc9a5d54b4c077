#include "restore/log_source.h"

#include "common/result.h"
#include "restore/knobs.h"

namespace metasrv::restore {

io::Result<Chunk> LogSource::Next() {
  Chunk chunk;
  for (std::size_t bytes = 0; bytes < knobs.chunk_bytes;) {
    ASSIGN_OR_RETURN(std::optional<Entry> entry, entries_());
    if (!entry) break;
    bytes += sizeof(TimedEntry) + entry->ByteSize();
    chunk.entries.push_back({*std::move(entry), WallMillis()});
  }
  return chunk;
}

bool CopyRows(const sm::Reader& from, ScratchState& state, const std::function<void()>& on_row) {
  sm::WriteBatch batch;
  std::size_t bytes = 0;
  for (auto row = from.Scan("", ""); row->Valid(); row->Next()) {
    batch.Put(std::string(row->key()), std::string(row->value()));
    on_row();
    bytes += sizeof(sm::WriteBatch::Change) + row->key().size() + row->value().size();
    if (bytes < knobs.chunk_bytes) continue;
    if (!state.Write(std::exchange(batch, {}))) return false;
    bytes = 0;
  }
  return state.Write(std::move(batch));
}

}  // namespace metasrv::restore
