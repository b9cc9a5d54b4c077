#include "stores/log/log_metadata.h"

#include <algorithm>

namespace metasrv::stores {
namespace {

// Returns the extent after the batch's reset, truncation and append, or nullopt if the append would leave a gap.
std::optional<LogExtent> Extend(const io::LogBatch& batch, LogExtent extent) {
  if (batch.reset_to) {
    const LogIndex next = batch.reset_to->index.Next();
    extent = {next, next, true};
  }
  if (batch.truncate_from) extent.end = std::clamp(*batch.truncate_from, extent.first, extent.end);
  // An empty log that nothing was purged from may begin anywhere (export-format.md §11: a backup may start at any
  // index).
  if (extent.Count() == 0 && !extent.anchored && !batch.append.empty()) {
    extent.first = extent.end = batch.append.front().id.index;
  }
  for (const Entry& entry : batch.append) {
    if (entry.id.index != extent.end) return std::nullopt;
    extent.end = extent.end.Next();
  }
  return extent;
}

}  // namespace

bool LogMetadata::Apply(const io::LogBatch& batch) {
  const std::optional<LogExtent> extended = Extend(batch, extent);
  if (!extended) return false;
  extent = *extended;
  if (batch.reset_to) rest.purged = batch.reset_to;
  if (batch.purge_to && (!rest.purged || batch.purge_to->index > rest.purged->index)) {
    rest.purged = batch.purge_to;
    extent.first = std::max(extent.first, batch.purge_to->index.Next());
    extent.end = std::max(extent.end, extent.first);
    extent.anchored = true;
  }
  if (batch.node_id) rest.node_id = batch.node_id;
  if (batch.hard_state) rest.hard_state = batch.hard_state;
  if (batch.committed) rest.committed = batch.committed;
  if (batch.incarnation) rest.incarnation = batch.incarnation;
  if (batch.record) rest.record = batch.record;
  return true;
}

io::LogBatch BatchOf(const io::LogContents& contents) {
  io::LogBatch batch;
  batch.node_id = contents.node_id;
  batch.hard_state = contents.hard_state;
  batch.committed = contents.committed;
  batch.purge_to = contents.purged;
  batch.incarnation = contents.incarnation;
  batch.record = contents.record;
  return batch;
}

}  // namespace metasrv::stores
