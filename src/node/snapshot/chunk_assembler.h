#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "peer.pb.h"
#include "sm/installer.h"

namespace metasrv::node {

// The receiver's work on each byte of a transfer: verifies the parts of a chunk, joins them, parses and hashes its
// rows. Used by one thread.
class ChunkAssembler {
 public:
  struct Chunk {
    sm::RowBatch rows;
    pb::SnapshotStaging place;             // behind these rows
    std::optional<pb::SnapshotDone> done;  // of the last chunk
  };
  struct Result {
    bool damaged = false;        // the part's checksum is wrong
    std::optional<Chunk> chunk;  // that the part has completed
    std::size_t part_end = 0;    // bytes of the next chunk that have arrived
  };

  // `place`: what was collected before.
  explicit ChunkAssembler(pb::SnapshotStaging place) : place_(std::move(place)) {}

  // `chunk` is a whole chunk or a part of one. It is ignored unless it is the next one.
  [[nodiscard]] Result Take(pb::SnapshotChunk chunk);

 private:
  [[nodiscard]] std::optional<Chunk> Complete(const pb::SnapshotChunk& last_part);

  pb::SnapshotStaging place_;
  std::string part_;
};

}  // namespace metasrv::node
