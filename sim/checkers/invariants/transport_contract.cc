#include "sim/checkers/invariants/transport_contract.h"

#include <algorithm>
#include <utility>

#include "common/prng.h"

namespace metasrv::sim {
namespace {

// The maximum overhead of gRPC's framing and the peer frame for one message.
constexpr std::size_t kFramingBytesMax = 16;

bool IsNotSent(std::optional<io::CallEnd> end) {
  return end == io::CallEnd::kNotReached || end == io::CallEnd::kNobody;
}

}  // namespace

TransportContract::Link TransportContract::AddLink() {
  links_.emplace_back();
  return links_.size() - 1;
}

bool TransportContract::Broken(const Property& property, Id id, const std::string& what) {
  verdict_.Broken(property, "message or call " + std::to_string(id) + " " + what);
  return false;
}

TransportContract::Sent* TransportContract::Arrive(Id id, bool is_call, std::string_view bytes) {
  Sent* const sent = id >= 1 && id <= sent_.size() ? &sent_[id - 1] : nullptr;
  const char* wrong = nullptr;
  if (sent == nullptr || sent->is_call != is_call) {
    wrong = "arrives, and was never sent";
  } else if (sent->hash != Hash64(bytes)) {
    wrong = "arrives with other bytes";
  } else if (sent->has_arrived) {
    wrong = "arrives twice";
  } else {
    sent->has_arrived = true;
  }
  if (wrong == nullptr) return sent;
  Broken(kDeliveredAsSent, id, wrong);
  return nullptr;
}

// --- Messages

void TransportContract::OnMessageSent(Link link, std::string_view bytes) {
  LinkState& state = links_[link];
  const Id id = next_id();
  const bool may_be_dropped = state.sent_bytes - state.settled_bytes >= queue_bytes_max_;
  state.sent_bytes += bytes.size() + kFramingBytesMax;
  state.largest = std::max(state.largest, bytes.size());
  sent_.push_back({.hash = Hash64(bytes),
                   .link = link,
                   .previous = state.last_kept,
                   .sent_end = state.sent_bytes,
                   .stream = state.stream,
                   .arrived_end = streams_[state.stream].arrived_bytes});
  if (!may_be_dropped) state.last_kept = id;
}

void TransportContract::OnMessageSentAhead(std::string_view bytes) {
  sent_.push_back({.hash = Hash64(bytes), .is_ahead = true});
}

bool TransportContract::OnMessageArrived(Id id, std::string_view bytes, Stream stream) {
  const Sent* const sent = Arrive(id, false, bytes);
  if (sent == nullptr) return false;
  if (sent->is_ahead) return true;
  StreamState& carrier = streams_[stream];
  const Id last = std::exchange(carrier.last_arrived, id);
  if (id < last) return Broken(kStreamsKeepOrder, id, "arrives after " + std::to_string(last));
  if (last != 0 && sent->previous > last) return Broken(kStreamsKeepOrder, sent->previous, "is left out of its stream");
  LinkState& state = links_[sent->link];
  // These bytes were still in the queue or within the flow control window when this message was accepted.
  const std::uint64_t ahead = carrier.arrived_bytes - sent->arrived_end;
  if (sent->stream == stream && ahead > queue_bytes_max_ + window_bytes_ + state.largest) {
    return Broken(kQueuesAreBounded, id, "was queued behind " + std::to_string(ahead) + " bytes");
  }
  state.settled_bytes = std::max(state.settled_bytes, sent->sent_end);
  // A draining connection may deliver its last messages after the new connection has begun to deliver.
  state.stream = std::max(state.stream, stream);
  carrier.arrived_bytes += bytes.size();
  return true;
}

// --- Calls

void TransportContract::OnCallSent(std::string_view request) {
  sent_.push_back({.is_call = true, .hash = Hash64(request)});
}

bool TransportContract::OnRequestArrived(Id id, std::string_view request) {
  const Sent* const call = Arrive(id, true, request);
  if (call == nullptr) return false;
  if (IsNotSent(call->end)) return Broken(kCallsEndTruly, id, "was reported as not sent, and arrives");
  return true;
}

void TransportContract::OnReplySent(Id id, std::string_view reply) { sent_[id - 1].reply_hash = Hash64(reply); }

bool TransportContract::OnCallEnded(Id id, io::CallEnd end, std::string_view text) {
  Sent& call = sent_[id - 1];
  const bool had_ended = call.end.has_value();
  call.end = end;
  if (had_ended) return Broken(kCallsEndTruly, id, "ends twice");
  if (IsNotSent(end) && call.has_arrived) return Broken(kCallsEndTruly, id, "has arrived, and is reported as not sent");
  if (end != io::CallEnd::kAnswered || call.reply_hash == Hash64(text)) return true;
  return Broken(kDeliveredAsSent, id, "gets a reply that was not sent for it");
}

void TransportContract::OnCallDue(Id id) {
  if (!sent_[id - 1].end) Broken(kCallsEndTruly, id, "is open after its timeout");
}

}  // namespace metasrv::sim
