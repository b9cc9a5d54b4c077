#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

using Kind = pb::PeerMessage::BodyCase;

// Only a positive response does harm if a node mistakes it for the response to a later request.
bool IsPositiveResponse(const pb::PeerMessage& message) {
  return message.vote_response().granted() || message.snapshot_ack().installed() ||
         message.read_index_response().has_end() || message.append_response().success();
}

std::optional<Kind> ResponseKindOf(const pb::PeerMessage& question) {
  if (question.has_vote_request()) return Kind::kVoteResponse;
  if (question.has_snapshot_offer()) return Kind::kSnapshotAck;
  if (question.has_read_index_request()) return Kind::kReadIndexResponse;
  // Only a leader's first round counts, because that is when responses from its earlier terms could be mistaken.
  if (question.has_append_request() && question.append_request().round() == 0) return Kind::kAppendResponse;
  return std::nullopt;
}

class StaleAnswer final : public Fault {
 public:
  using Fault::Fault;
  void OnMessage(const io::Packet& packet) override {
    if (!message_.ParseFromArray(packet.bytes.data(), static_cast<int>(packet.bytes.size()))) return;
    if (IsPositiveResponse(message_))
      kept_[{packet.from, packet.to, message_.body_case()}] = {packet, std::string(packet.bytes)};
    const std::optional<Kind> answer = ResponseKindOf(message_);
    if (!answer || !tools_.Chance("chance", packet.from, tools_.Rate())) return;
    auto kept = kept_.extract({packet.to, packet.from, *answer});
    if (kept.empty()) return;
    tools_.Hit();
    kept.mapped().packet.bytes = kept.mapped().bytes;
    cluster_.network().Repeat(kept.mapped().packet);
  }

 private:
  struct Kept {
    io::Packet packet;
    std::string bytes;
  };

  // The last positive response, by sender, receiver and kind.
  std::map<std::tuple<NodeId, NodeId, Kind>, Kept> kept_;
  pb::PeerMessage message_;  // reused for parsing
};

}  // namespace

extern const FaultKind k_stale_answer = {
    .name = "stale_answer",
    .group = FaultGroup::kTriggered,
    .line =
        "a node asks for a vote or a read, or offers a snapshot or its first entries, and the yes to its last such "
        "question arrives again before the true answer",
    .options = {PpmPerEvent("stale_answer_ppm", 150'000, 100'000, 900'000)},
    .themes = {Theme::kSnapshots, Theme::kLeaderships},
    .sees_messages = true,
    .make = Make<StaleAnswer>,
};

}  // namespace metasrv::sim
