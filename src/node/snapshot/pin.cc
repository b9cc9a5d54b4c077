#include "node/snapshot/pin.h"

#include <utility>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/prng.h"
#include "node/wire.h"
#include "sm/row_stream.h"
#include "sm/state_hash.h"

namespace metasrv::node {

std::uint64_t HashRow(std::uint64_t hash, std::string_view key, std::string_view value) {
  hash = Hash64(key, hash);
  return sm::IsHashed(key) ? hash : Hash64(value, hash);
}

std::uint32_t ChecksumOf(const pb::SnapshotChunk& chunk) {
  std::uint32_t crc = Crc32c(std::to_string(chunk.number()));
  crc = Crc32c(chunk.rows(), crc);
  return chunk.has_done() ? Crc32c(chunk.done().SerializeAsString(), crc) : crc;
}

pb::SnapshotId IdOf(const LogId& last, std::uint64_t state_hash) {
  pb::SnapshotId id;
  *id.mutable_last() = ToProto(last);
  id.set_state_hash(state_hash);
  return id;
}

bool SameId(const pb::SnapshotId& a, const pb::SnapshotId& b) {
  return a.state_hash() == b.state_hash() && FromProto(a.last()) == FromProto(b.last());
}

SnapshotPin::SnapshotPin(SnapshotMeta meta, std::uint64_t state_hash, std::shared_ptr<const sm::Snapshot> state,
                         std::size_t chunk_bytes)
    : meta_(std::move(meta)),
      id_(IdOf(*meta_.last, state_hash)),
      state_(std::move(state)),
      chunk_bytes_(chunk_bytes),
      places_(1) {}

pb::SnapshotChunk SnapshotPin::Next(std::size_t bytes_max) {
  CHECK(!at_end());
  if (!chunk_) chunk_ = Cut();
  const std::string& rows = chunk_->rows();
  if (taken_ == 0 && rows.size() <= bytes_max) return *std::exchange(chunk_, std::nullopt);
  pb::SnapshotChunk part;
  part.set_number(chunk_->number());
  part.set_begin(taken_);
  part.set_rows(rows.substr(taken_, bytes_max));
  taken_ += part.rows().size();
  part.set_continues(taken_ < rows.size());
  if (!part.continues()) {
    if (chunk_->has_done()) *part.mutable_done() = chunk_->done();
    chunk_.reset();
    taken_ = 0;
  }
  part.set_crc(ChecksumOf(part));
  return part;
}

pb::SnapshotChunk SnapshotPin::Cut() {
  pb::SnapshotChunk chunk;
  std::string& rows = *chunk.mutable_rows();
  rows.reserve(chunk_bytes_ + chunk_bytes_ / 4);  // room for the framing and the last row, mostly
  for (std::size_t bytes = 0; rows_->Valid() && bytes < chunk_bytes_; rows_->Next()) {
    const std::string_view key = rows_->key();
    const std::string_view value = rows_->value();
    sm::AppendRow(key, value, rows);
    hash_ = HashRow(hash_, key, value);
    bytes += key.size() + value.size();
  }
  chunk.set_number(next_++);
  if (!rows_->Valid()) {
    at_end_ = true;
    auto* done = chunk.mutable_done();
    *done->mutable_last() = ToProto(*meta_.last);
    *done->mutable_membership() = ToStored(meta_);
    done->set_rows_hash(hash_);
  } else if (places_.size() == next_) {
    places_.push_back({std::string(rows_->key()), hash_});
  }
  chunk.set_crc(ChecksumOf(chunk));
  return chunk;
}

bool SnapshotPin::Seek(std::uint64_t number) {
  if (number >= places_.size()) return false;
  rows_ = state_->Scan(places_[number].row, {});
  next_ = number;
  hash_ = places_[number].hash;
  at_end_ = false;
  chunk_.reset();
  taken_ = 0;
  return true;
}

}  // namespace metasrv::node
