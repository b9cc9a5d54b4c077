#include "node/snapshot/chunk_assembler.h"

#include <cstdint>

#include "node/snapshot/pin.h"
#include "sm/row_stream.h"
#include "sm/state_hash.h"

namespace metasrv::node {

ChunkAssembler::Result ChunkAssembler::Take(pb::SnapshotChunk chunk) {
  Result result;
  result.is_corrupt = chunk.crc() != ChecksumOf(chunk);
  if (!result.is_corrupt && chunk.number() == place_.next() && chunk.begin() == part_.size()) {
    if (part_.empty()) {
      part_.swap(*chunk.mutable_rows());
    } else {
      part_ += chunk.rows();
    }
    if (!chunk.continues()) result.chunk = Complete(chunk);
  }
  result.part_end = part_.size();
  return result;
}

std::optional<ChunkAssembler::Chunk> ChunkAssembler::Complete(const pb::SnapshotChunk& last_part) {
  std::optional<sm::RowBatch> batch = sm::ParseRows(std::exchange(part_, {}));
  if (!batch) return std::nullopt;
  std::uint64_t rows_hash = place_.rows_hash();
  sm::RowsHash state_hash(place_.state_hash());
  state_hash.Add(*batch);
  std::uint64_t bytes = place_.bytes();
  for (const auto& [key, value] : batch->rows) {
    rows_hash = HashRow(rows_hash, key, value);
    bytes += key.size() + value.size();
  }
  place_.set_rows_hash(rows_hash);
  place_.set_state_hash(state_hash.value());
  place_.set_bytes(bytes);
  place_.set_next(place_.next() + 1);
  return Chunk{*std::move(batch), place_, last_part.has_done() ? std::optional(last_part.done()) : std::nullopt};
}

}  // namespace metasrv::node
