#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kRepeatPpm = 400'000;

// An exchange is one snapshot transfer in one direction, one leadership transfer, or the join of one process. The kind
// of a part is its probe.
struct Part {
  std::string_view kind;
  std::optional<NodeId> node;  // Exchanges follow each other for this node, or else for the whole cluster.
  std::tuple<NodeId, std::uint64_t, std::uint64_t> exchange;
  std::uint64_t number = 0;  // The part's place in its exchange.
  std::uint64_t next = 0;    // The place of the part that the receiver expects after this one.
  bool is_repeatable = true;
};

std::optional<Part> PartOf(const io::Packet& packet, const pb::PeerMessage& message) {
  if (const auto& offer = message.snapshot_offer(); message.has_snapshot_offer())
    return Part{"late_chunk", packet.to, {packet.from, offer.term(), offer.transfer()}, 0, 0, false};
  if (const auto& chunk = message.snapshot_chunk(); message.has_snapshot_chunk())
    return Part{
        "late_chunk", packet.to, {packet.from, chunk.term(), chunk.transfer()}, chunk.number(), chunk.number() + 1};
  if (const auto& ack = message.snapshot_ack(); message.has_snapshot_ack())
    return Part{"late_chunk_ack", packet.from, {packet.to, ack.term(), ack.transfer()}, ack.next(), ack.next() + 1};
  if (message.has_timeout_now()) return Part{"late_timeout_now", {}, {packet.to, message.timeout_now().term(), 0}};
  return std::nullopt;
}

class Straggler final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    Fault::Start();
    cluster_.archive().bucket().SetStragglers(kRepeatPpm / 4);
  }
  void End() override { cluster_.archive().bucket().SetStragglers(0); }

  // Each strike causes another exchange.
  void Strike() override {
    const std::optional<NodeId> leader = truth_.Leader();
    if (!leader || world_.Paused(*leader)) return;
    tools_.Hit();
    if (*leader == victim_ || tools_.Draw("transfers", 0, 3) == 0) return tools_.Transfer(*leader);
    tools_.LeaveBehind(victim_);
  }

  void OnMessage(const io::Packet& packet) override {
    if (!message_.ParseFromArray(packet.bytes.data(), static_cast<int>(packet.bytes.size()))) return;
    if (const auto part = PartOf(packet, message_)) OnPart(packet, *part);
  }

  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!request.ParseFromString(std::string(packet.bytes)) || !request.has_join()) return;
    const NodeId node(request.join().node_id());
    if (node == cluster_.NodeOf(packet.from))
      OnPart(packet, {"late_join_request", node, {packet.from, packet.from_incarnation, 0}});
  }

 private:
  struct Kept {
    io::Packet packet;
    std::string bytes;
  };
  struct Series {
    std::vector<decltype(Part::exchange)> exchanges;  // in the order of their first parts
    std::map<std::uint64_t, Kept> present;            // the parts of the last exchange, by their places
    std::map<std::uint64_t, Kept> earlier;            // the same for those before it
  };

  // Repeats the part of an earlier exchange that is most like the one which the receiver expects next.
  void OnPart(const io::Packet& packet, const Part& part) {
    Series& series = series_[{part.kind, part.node}];
    if (!std::ranges::contains(series.exchanges, part.exchange)) {
      series.exchanges.push_back(part.exchange);
      series.present.merge(series.earlier);
      series.earlier = std::exchange(series.present, {});
    }
    if (series.exchanges.back() != part.exchange) return;
    if (part.is_repeatable) series.present[part.number] = {packet, std::string(packet.bytes)};
    const auto after = series.earlier.upper_bound(part.next);
    if (after == series.earlier.begin() || !tools_.Chance("repeats", packet.to, kRepeatPpm)) return;
    tools_.Hit(part.kind);
    io::Packet late = std::prev(after)->second.packet;
    late.bytes = std::prev(after)->second.bytes;
    cluster_.network().Repeat(late);
  }

  const NodeId victim_ = cluster_.nodes().back();
  std::map<std::pair<std::string_view, std::optional<NodeId>>, Series> series_;
  pb::PeerMessage message_;  // reused for parsing
};

}  // namespace

extern const FaultKind k_straggler = {
    .name = "straggler",
    .group = FaultGroup::kRecurring,
    .line =
        "a part of an earlier snapshot transfer, leadership transfer, join or upload arrives again in the middle of "
        "the next one",
    .options = {EveryMs("straggler_every_ms", 80'000, 300, 1500)},
    .more_probes = {"late_chunk", "late_chunk_ack", "late_timeout_now", "late_join_request"},
    .themes = {Theme::kSnapshots},
    .sees_messages = true,
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {  // A node that was cut off then needs a snapshot of several chunks.
          o.keep_logs = o.keep_for_peers_bytes = 0;
          o.snapshot_chunk_bytes = std::min<std::uint64_t>(o.snapshot_chunk_bytes, 256);
        },
    .make = Make<Straggler>,
};

}  // namespace metasrv::sim
