#include "backup/upstream/upstream.h"

#include <utility>

#include "backup/upstream/log.h"
#include "backup/upstream/snapshot.h"
#include "common/result.h"
#include "sm/mem_store.h"

namespace metasrv::backup {

std::expected<UpstreamData, io::Error> ReadUpstream(const io::StoredFolder& log, const io::StoredFolder& snapshots,
                                                    const OnReadFailure& on_failure) {
  ASSIGN_OR_RETURN(const auto read, UpstreamLog::Open(log));
  UpstreamData data;
  data.log = read->metadata();
  data.entries = read->Scan(on_failure);
  data.count = read->entry_count();
  data.bytes = read->bytes();
  data.unfinished = read->unfinished();
  ASSIGN_OR_RETURN(const auto names, snapshots.List());
  const auto newest = NewestSnapshot(names);
  if (!newest) {
    data.state = std::make_shared<sm::MapReader>(sm::PersistentMap());
    return data;
  }
  ASSIGN_OR_RETURN(auto file, snapshots.Open(*newest));
  data.bytes += file->size();
  ASSIGN_OR_RETURN(const auto state, UpstreamSnapshot::Open(*newest, std::move(file), on_failure));
  data.count += state->row_count();
  data.state = state;
  return data;
}

}  // namespace metasrv::backup
