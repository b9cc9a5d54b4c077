#include <algorithm>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class ChunkCorruptionFault final : public Fault {
 public:
  using Fault::Fault;
  void OnSnapshotChunk(const io::Packet& packet, std::string& bytes) override {
    if (!tools_.Chance("chance", packet.to, tools_.Rate())) return;
    pb::PeerMessage message;
    if (!message.ParseFromString(bytes)) return;
    std::string& rows = *message.mutable_snapshot_chunk()->mutable_rows();
    if (rows.empty()) return;
    tools_.Hit();
    // Flips a bit near the end, in the last row's value, so that the rows can still be parsed.
    const std::uint64_t offset_from_end = tools_.Draw("place", 1, 8);
    char& byte = rows[rows.size() - std::min<std::uint64_t>(offset_from_end, rows.size())];
    byte = static_cast<char>(byte ^ 1);
    bytes = message.SerializeAsString();
  }
};

}  // namespace

extern const FaultKind k_damaged_chunk = {
    .name = "damaged_chunk",
    .group = FaultGroup::kTriggered,
    .line = "a piece of a snapshot arrives damaged",
    .options = {PpmPerEvent("damaged_chunk_ppm", 150'000, 5'000, 200'000)},
    .themes = {Theme::kSnapshots},
    .sees_chunks = true,
    .make = Make<ChunkCorruptionFault>,
};

}  // namespace metasrv::sim
