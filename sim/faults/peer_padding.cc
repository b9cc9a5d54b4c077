#include <algorithm>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// Beyond the sizes at which the reader of a stream reserves memory for a whole message.
constexpr std::uint64_t kPaddingBytesMax = 3 << 20;
// A run pads with at most so many of its largest messages, and with so many windows, pieces or buffers.
constexpr std::uint64_t kPaddedMessages = 2;
constexpr std::uint64_t kPaddedRounds = 100;

class PeerPadding final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    const std::uint64_t window = options_.peer_window_bytes != 0 ? options_.peer_window_bytes : kPaddingBytesMax;
    const std::uint64_t round = std::min({window, options_.peer_piece_bytes, options_.peer_buffer_bytes});
    left_ = std::min(kPaddedMessages * kPaddingBytesMax, kPaddedRounds * round);
    cluster_.peers().SetPadding([this](NodeId from) { return Draw(from); });
  }
  void End() override { cluster_.peers().SetPadding({}); }

 private:
  std::size_t Draw(NodeId from) {
    if (left_ == 0 || !tools_.Chance("chance", from, tools_.Rate())) return 0;
    tools_.Hit();
    const std::uint64_t limit = kPaddingBytesMax >> tools_.Draw("magnitude", 0, 16);
    const std::uint64_t size = tools_.Draw("bytes", 1, std::min(limit, left_));
    left_ -= size;
    return size;
  }

  std::uint64_t left_ = 0;
};

}  // namespace

extern const FaultKind k_peer_padding = {
    .name = "peer_padding",
    .group = FaultGroup::kOnWay,
    .line = "messages, requests and replies between nodes are up to megabytes longer, so that they span frames",
    .options = {AtEach("peer_padding_ppm", 300'000, 10'000, 100'000)},
    .needs = Carrier::kStreams,
    .make = Make<PeerPadding>,
};

}  // namespace metasrv::sim
