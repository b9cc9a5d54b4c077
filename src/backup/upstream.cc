#include "backup/upstream.h"

#include <utility>

#include "backup/upstream_log.h"
#include "backup/upstream_snapshot.h"
#include "sm/mem_store.h"

namespace metasrv::backup {

std::expected<UpstreamData, io::Error> ReadUpstream(const io::StoredFolder& log, const io::StoredFolder& snapshots,
                                                    const OnReadFailure& on_failure) {
  const auto read = UpstreamLog::Open(log);
  if (!read) return std::unexpected(read.error());
  UpstreamData data;
  data.log = (*read)->facts();
  data.entries = (*read)->Scan(on_failure);
  data.count = (*read)->entry_count();
  data.bytes = (*read)->bytes();
  data.unfinished = (*read)->unfinished();
  const auto names = snapshots.List();
  if (!names) return std::unexpected(names.error());
  const auto newest = NewestSnapshot(*names);
  if (!newest) {
    data.state = std::make_shared<sm::MapReader>(sm::PersistentMap());
    return data;
  }
  auto file = snapshots.Open(*newest);
  if (!file) return std::unexpected(file.error());
  data.bytes += (*file)->size();
  const auto state = UpstreamSnapshot::Open(*newest, *std::move(file), on_failure);
  if (!state) return std::unexpected(state.error());
  data.count += (*state)->row_count();
  data.state = *state;
  return data;
}

}  // namespace metasrv::backup
