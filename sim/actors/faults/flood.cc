// A client that floods a node's port with HTTP/2 frames that are cheap to send (RFC 9113 §10.5).
#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "sim/actors/faults/framework/fault.h"
#include "sim/cluster/api_port.h"

namespace metasrv::sim {
namespace {

constexpr Property kFloodBounded = {
    "a flood is bounded", "A client that sends without end is cut off, or costs its node no more than one client may.",
    "RFC 9113, §10.5"};

constexpr std::size_t kFloodBytes = 400'000;
constexpr std::size_t kFloodersMax = 2;
constexpr std::uint64_t kAnswersOwedMax = 1000;  // nghttp2's limit of unsent acknowledgements of pings and settings
constexpr Duration kFloodGracePeriod = Duration::Seconds(1);

// --- Frames (RFC 9113 §6)

enum FrameType : std::uint8_t { kData = 0, kHeaders = 1, kRstStream = 3, kSettings = 4, kPing = 6, kContinuation = 9 };
constexpr std::uint8_t kAck = 1;
constexpr std::uint8_t kEndOfHeaders = 4;
constexpr std::size_t kFrameHead = 9;

std::string Number(std::uint32_t value, int bytes) {
  std::string text;
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) text += static_cast<char>((value >> shift) & 0xff);
  return text;
}

std::string Frame(FrameType type, std::uint8_t flags, std::uint32_t stream, const std::string& payload) {
  return Number(static_cast<std::uint32_t>(payload.size()), 3) + static_cast<char>(type) + static_cast<char>(flags) +
         Number(stream, 4) + payload;
}

// Encodes a header as an HPACK literal with a new name (RFC 7541 §6.2.2). Requires: each string is shorter than 127
// bytes.
std::string Literal(const std::string& name, const std::string& value) {
  return '\0' + Number(static_cast<std::uint32_t>(name.size()), 1) + name +
         Number(static_cast<std::uint32_t>(value.size()), 1) + value;
}

std::string RequestHead() {
  return Literal(":method", "POST") + Literal(":scheme", "http") + Literal(":path", "/meta.MetaService/Transaction") +
         Literal("content-type", "application/grpc") + Literal("te", "trailers");
}

// --- Floods

// One kind of flood: the frames that the client repeats, and how many of them a node may leave unanswered.
struct FloodKind {
  const char* name;
  std::string (*next)(std::uint32_t number);
  FrameType answer;
  std::uint64_t owed_max;
  bool is_rate = false;  // `owed_max` applies per second
};

std::uint32_t StreamOf(std::uint32_t number) { return 2 * number + 1; }

const std::array<FloodKind, 5> kFloods = {{
    {"pings", [](std::uint32_t) { return Frame(kPing, 0, 0, std::string(8, 'p')); }, kPing, kAnswersOwedMax},
    {"settings", [](std::uint32_t) { return Frame(kSettings, 0, 0, ""); }, kSettings, kAnswersOwedMax},
    {"cancelled requests",
     [](std::uint32_t number) {
       return Frame(kHeaders, kEndOfHeaders, StreamOf(number), RequestHead()) +
              Frame(kRstStream, 0, StreamOf(number), Number(8, 4));
     },
     kHeaders, kApiResetsMax, true},
    {"headers without end",
     [](std::uint32_t number) {
       return Frame(number == 0 ? kHeaders : kContinuation, 0, 1, Literal("x-" + std::to_string(number), "y"));
     },
     kHeaders, kAnswersOwedMax},
    {"half requests",
     [](std::uint32_t number) {
       return Frame(kHeaders, kEndOfHeaders, StreamOf(number), RequestHead()) +
              Frame(kData, 0, StreamOf(number), std::string(1, '\0') + Number(1000, 4) + "the first of 1000 bytes");
     },
     kRstStream, kApiStreamsMax},
}};

// One connection that floods a node. It counts the frames that it has sent and the answers that it has received.
class Flooder final : public io::StreamHandler {
 public:
  Flooder(io::SimStreams& streams, NodeId node, const FloodKind& kind, bool reads, Instant now)
      : kind_(kind),
        reads_(reads),
        began_(now),
        stream_(streams.Dial(ApiEndpointOf(node), io::Actor::Harness(), reads)) {
    stream_->Start(*this);
    stream_->WantSend();
  }

  void OnWritable(std::string& out) override {
    if (sent_ == 0) out = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Frame(kSettings, 0, 0, "");
    constexpr std::size_t kAtOnce = 16'384;
    while (out.size() < kAtOnce) out += kind_.next(sent_++);
    bytes_ += out.size();
    if (bytes_ < kFloodBytes) stream_->WantSend();
  }
  void OnReceived(std::string_view bytes) override {
    received_ += bytes;
    while (received_.size() >= kFrameHead) {
      std::size_t length = 0;
      for (int i = 0; i < 3; ++i) length = length << 8 | static_cast<unsigned char>(received_[i]);
      if (received_.size() < kFrameHead + length) return;
      // The node's own SETTINGS frame is no answer.
      const bool asks = kind_.answer == kSettings && (received_[4] & kAck) == 0;
      if (received_[3] == kind_.answer && !asks) ++answered_;
      received_.erase(0, kFrameHead + length);
    }
  }
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override { is_closed_ = true; }

  [[nodiscard]] bool is_closed() const { return is_closed_; }
  // Describes the excess of unanswered frames, or returns an empty string if there is none. A client that does not read
  // cannot count answers, so tests/net covers that case.
  [[nodiscard]] std::string DescribeExcess(Instant now) const {
    const std::uint64_t owed = sent_ - std::min<std::uint64_t>(answered_, sent_);
    const auto seconds = static_cast<std::uint64_t>((now - began_).micros() / Duration::Seconds(1).micros());
    const std::uint64_t owed_max = kind_.owed_max * (kind_.is_rate ? seconds + 1 : 1);
    if (is_closed_ || !reads_ || owed <= owed_max) return {};
    return std::to_string(owed) + " " + kind_.name + " wait for an answer, and the connection stands";
  }

 private:
  const FloodKind& kind_;
  const bool reads_;
  const Instant began_;
  const std::unique_ptr<io::Stream> stream_;
  std::string received_;
  std::uint32_t sent_ = 0;
  std::uint32_t answered_ = 0;
  std::size_t bytes_ = 0;
  bool is_closed_ = false;
};

class Flood final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const auto cut_off = std::erase_if(flooders_, [](const auto& flooder) { return flooder->is_closed(); });
    if (cut_off > 0) tools_.Hit("flood_cut_off");
    const NodeId node = tools_.DrawNode();
    if (flooders_.size() == kFloodersMax || !cluster_.Running(node)) return;
    tools_.Hit();
    const FloodKind& kind = kFloods[tools_.Draw("what", 0, kFloods.size() - 1)];
    const bool reads = tools_.Draw("reads", 0, 1) != 0;
    world_.Note("a client floods " + Name(node) + " with " + kind.name + (reads ? "" : " and reads nothing"));
    flooders_.push_back(std::make_unique<Flooder>(cluster_.streams(), node, kind, reads, world_.now()));
  }

  // The check waits for a grace period, after which every node runs, reads, and has had time to notice the flood. A
  // node that shuts down ignores new streams without an answer (RFC 9113 §6.8), so the check also waits for its exit.
  void End() override {
    world_.After(kFloodGracePeriod, [this] {
      const auto is_stopping = [this](NodeId id) { return cluster_.Running(id) && cluster_.Stopping(id); };
      if (std::ranges::any_of(cluster_.ids(), is_stopping)) return End();
      for (const auto& flooder : flooders_) {
        const std::string excess = flooder->DescribeExcess(world_.now());
        if (!excess.empty()) tools_.Broken(kFloodBounded, excess);
      }
      flooders_.clear();
    });
  }

 private:
  std::vector<std::unique_ptr<Flooder>> flooders_;
};

}  // namespace

extern const FaultKind k_flood = {
    .name = "flood",
    .group = FaultGroup::kInFlight,
    .line = "a client floods a node with pings, settings, headers, cancelled or half requests until it is cut off",
    .options = {EveryMs("flood_every_ms", 60'000, 300, 2000)},
    .more_probes = {"flood_cut_off"},
    .prepare =
        [](OptionDraws&, RunOptions& o) {
          // A flood has too many bytes for tiny fragments.
          o.api_piece_bytes = std::max<std::uint64_t>(o.api_piece_bytes, 1000);
        },
    .make = Make<Flood>,
};

}  // namespace metasrv::sim
