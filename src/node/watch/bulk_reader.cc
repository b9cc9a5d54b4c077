#include "node/watch/bulk_reader.h"

#include <algorithm>
#include <utility>

#include "node/watch/change_sequence.h"

namespace metasrv::node {
namespace {

// A slice takes this share of a turn's work and of a watch's buffer, because every paused watch may hold its own.
constexpr std::size_t kSliceShare = 8;
// The shared indexes take this share of the memory limit, on top of it.
constexpr std::size_t kIndexShare = 16;

BulkSlice ReadSlice(sm::ChangeCursor& cursor, meta::WatchRequest::FilterType filter, sm::WorkLimit limit) {
  BulkSlice slice;
  slice.is_read = true;
  for (const sm::Change& change : cursor.Next(limit)) {
    if (!Passes(filter, change.after != nullptr)) continue;
    slice.memory += ChangeItem::kOverheadBytes / 2 + slice.messages.emplace_back(ToWatchMessage(change))->size();
  }
  if (!cursor.at_end()) slice.rest = cursor.position();
  return slice;
}

}  // namespace

std::shared_ptr<BulkSlice> BulkReader::SliceAt(std::weak_ptr<BulkSlice>& shared,
                                               const std::shared_ptr<const sm::ChangeLog>& log, const WatchSpec& spec,
                                               const sm::ChangeCursor::Position& from) {
  if (auto slice = shared.lock()) return slice;
  const NodeOptions& options = context_.options;
  std::shared_ptr<sm::RunIndexCache> indexes = indexes_.lock();
  if (!indexes) indexes_ = indexes = std::make_shared<sm::RunIndexCache>(options.watch.memory_bytes / kIndexShare);
  const std::shared_ptr<BulkSlice> slice(new BulkSlice, [this](const BulkSlice* unused) {
    memory_ -= unused->memory;
    delete unused;
  });
  slice->indexes = indexes;
  shared = slice;
  const sm::WorkLimit limit{options.loop_work.rows / kSliceShare,
                            std::min(options.loop_work.bytes, options.watch.buffer_bytes) / kSliceShare};
  io::Offload(
      context_.env.background,
      [log, spec, from, limit, indexes] {
        sm::ChangeCursor cursor(log, spec.range.begin, spec.range.end, from, indexes.get());
        return ReadSlice(cursor, spec.filter, limit);
      },
      [this, target = shared](BulkSlice read) {
        const auto wanted = target.lock();
        if (!wanted) return;
        memory_ += read.memory;
        read.indexes = wanted->indexes;
        on_read_(std::exchange(*wanted, std::move(read)).waiting);
      });
  return slice;
}

}  // namespace metasrv::node
