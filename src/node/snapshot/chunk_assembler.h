#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "peer.pb.h"
#include "sm/installer.h"

namespace metasrv::node {

// The receiver's work on each byte of a transfer: verifies chunks, joins the parts of a piece, parses and hashes its
// rows. Used by one thread.
class PieceAssembler {
 public:
  struct Piece {
    sm::RowBatch rows;
    pb::SnapshotStaging place;             // behind these rows
    std::optional<pb::SnapshotDone> done;  // of the last piece
  };
  struct Result {
    bool damaged = false;        // the chunk's checksum is wrong
    std::optional<Piece> piece;  // that the chunk has completed
    std::size_t part_end = 0;    // bytes of the next piece that have arrived
  };

  // `place`: what was collected before.
  explicit PieceAssembler(pb::SnapshotStaging place) : place_(std::move(place)) {}

  // Ignores a chunk that is not the next one.
  [[nodiscard]] Result Take(pb::SnapshotChunk chunk);

 private:
  [[nodiscard]] std::optional<Piece> Complete(const pb::SnapshotChunk& last_part);

  pb::SnapshotStaging place_;
  std::string part_;
};

}  // namespace metasrv::node
