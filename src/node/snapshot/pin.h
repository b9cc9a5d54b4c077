#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/types.h"
#include "peer.pb.h"
#include "sm/store.h"

namespace metasrv::node {

// Folds one row into the hash that both ends compute over all rows in order. It leaves out the values
// that the state hash covers, which saves a pass over nearly all bytes at each end.
[[nodiscard]] std::uint64_t HashRow(std::uint64_t hash, std::string_view key, std::string_view value);

// The checksum of a chunk: over its number, its rows and what it says about the end.
[[nodiscard]] std::uint32_t ChecksumOf(const pb::SnapshotChunk& chunk);

// What a snapshot is called. The name follows from its content, so that two nodes that pinned the same point of history
// agree, and a transfer that one of them began can be gone on with by the other.
[[nodiscard]] pb::SnapshotId IdOf(const LogId& last, std::uint64_t state_hash);
[[nodiscard]] bool SameId(const pb::SnapshotId& a, const pb::SnapshotId& b);

// A frozen state, cut into numbered chunks of rows in key order. Where a chunk begins follows from the rows and the
// size of the chunks only. meta() and id() may be used on any thread, the rest on one at a time: it reads the disk.
class SnapshotPin {
 public:
  // Requires: meta.last.
  SnapshotPin(SnapshotMeta meta, std::uint64_t state_hash, std::shared_ptr<const sm::Snapshot> state,
              std::size_t chunk_bytes);

  [[nodiscard]] const SnapshotMeta& meta() const { return meta_; }
  [[nodiscard]] const pb::SnapshotId& id() const { return id_; }

  // The number of the chunk that Next() cuts.
  [[nodiscard]] std::uint64_t next() const { return next_; }
  // Hash over all rows before that chunk.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }
  // All of the last chunk has been taken.
  [[nodiscard]] bool at_end() const { return at_end_ && !chunk_; }

  // The next chunk, without the fields that name the transfer; the last one says what the whole is. A chunk whose rows
  // take more than `bytes_max` comes in parts, one at a time. Requires: Seek() has succeeded; !at_end().
  [[nodiscard]] pb::SnapshotChunk Next(std::size_t bytes_max = SIZE_MAX);

  // Moves to the beginning of chunk `number` if that was cut before, or is the next one.
  [[nodiscard]] bool Seek(std::uint64_t number);

 private:
  [[nodiscard]] pb::SnapshotChunk Cut();

  // Where a chunk begins.
  struct Place {
    std::string row;  // its first row, or the smallest after the last one
    std::uint64_t hash = 0;
  };

  SnapshotMeta meta_;
  pb::SnapshotId id_;
  std::shared_ptr<const sm::Snapshot> state_;
  std::size_t chunk_bytes_;
  std::unique_ptr<sm::Iterator> rows_;
  std::vector<Place> places_;  // of chunks 0 .. the furthest that was ever reached
  std::uint64_t next_ = 0;
  std::uint64_t hash_ = 0;
  bool at_end_ = false;
  std::optional<pb::SnapshotChunk> chunk_;  // that comes in parts, and ...
  std::size_t taken_ = 0;                   // ... how much of its rows was taken
};

}  // namespace metasrv::node
