#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "peer.pb.h"
#include "sm/installer.h"

namespace metasrv::node {

// Does the per-byte work of receiving a snapshot: it verifies the checksum of each part of a chunk, joins the parts,
// and parses and hashes the rows. Only one thread uses it.
class ChunkAssembler {
 public:
  struct Chunk {
    sm::RowBatch rows;
    pb::SnapshotStaging place;             // the progress of the transfer after these rows
    std::optional<pb::SnapshotDone> done;  // set for the last chunk
  };
  struct Result {
    bool is_corrupt = false;     // the part's checksum is wrong
    std::optional<Chunk> chunk;  // set if this part has completed a chunk
    std::size_t part_end = 0;    // how many bytes of the next chunk have arrived
  };

  // `place` is the progress of the transfer so far, from which it resumes.
  explicit ChunkAssembler(pb::SnapshotStaging place) : place_(std::move(place)) {}

  // `chunk` is a whole chunk or a part of one. It is ignored unless it is the next in sequence.
  [[nodiscard]] Result Take(pb::SnapshotChunk chunk);

 private:
  [[nodiscard]] std::optional<Chunk> Complete(const pb::SnapshotChunk& last_part);

  pb::SnapshotStaging place_;
  std::string part_;  // the received parts of the incomplete chunk
};

}  // namespace metasrv::node
