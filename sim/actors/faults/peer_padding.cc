#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// Larger than the thresholds at which the reader of a stream reserves memory for a whole message.
constexpr std::uint64_t kPaddingBytesMax = 3 << 20;
// The total padding of a run is limited to kPaddedMessages messages of the largest size, and to kPaddedRounds times the
// smallest of window, fragment and buffer size.
constexpr std::uint64_t kPaddedMessages = 2;
constexpr std::uint64_t kPaddedRounds = 100;

class PeerPadding final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    const std::uint64_t window = options_.peer_window_bytes != 0 ? options_.peer_window_bytes : kPaddingBytesMax;
    const std::uint64_t round = std::min({window, options_.peer_piece_bytes, options_.peer_buffer_bytes});
    bytes_left_ = std::min(kPaddedMessages * kPaddingBytesMax, kPaddedRounds * round);
    cluster_.peers().SetPadding([this](NodeId from) { return Draw(from); });
  }
  void End() override { cluster_.peers().SetPadding({}); }

 private:
  std::size_t Draw(NodeId from) {
    if (bytes_left_ == 0 || !tools_.Chance("chance", from, tools_.Rate())) return 0;
    tools_.Hit();
    const std::uint64_t limit = kPaddingBytesMax >> tools_.Draw("magnitude", 0, 16);
    const std::uint64_t size = tools_.Draw("bytes", 1, std::min(limit, bytes_left_));
    bytes_left_ -= size;
    return size;
  }

  std::uint64_t bytes_left_ = 0;
};

}  // namespace

extern const FaultKind k_peer_padding = {
    .name = "peer_padding",
    .group = FaultGroup::kInFlight,
    .line = "messages, requests and replies between nodes are up to megabytes longer, so that they span frames",
    .options = {PpmPerEvent("peer_padding_ppm", 300'000, 10'000, 100'000)},
    .needs_streams = true,
    .make = Make<PeerPadding>,
};

}  // namespace metasrv::sim
