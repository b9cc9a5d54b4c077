#include "server/api/call_error.h"

#include "common/units.h"

namespace metasrv::server {
namespace {

std::string WithDetail(std::string text, const std::string& detail) {
  return detail.empty() ? text : text + ": " + detail;
}

net::Status Stopped() { return {net::Code::kUnavailable, "MetaNodeStopped: this node is shutting down"}; }

net::Status StateWrong() {
  return {net::Code::kUnavailable,
          "this node has found its state to be wrong and is getting another: watch another node"};
}

const char* CauseOf(node::StateDefect defect) {
  switch (defect) {
    case node::StateDefect::kCorrupt: return "it is corrupt, and the node is fetching the leader's";
    case node::StateDefect::kNotFilled: return "it is not filled yet, because the node is not a member yet";
    case node::StateDefect::kDiverged: break;
  }
  return "it belongs to another history than that of its cluster";
}

net::Status OutOfTouch() {
  return {net::Code::kUnavailable,
          "no leader speaks to this node, so that it does not know what changes: watch another node"};
}

net::Status Behind() {
  return {net::Code::kUnavailable, "this node is behind the leader and does not catch up at present: ask another node"};
}

net::Status NotLeader() { return {net::Code::kUnavailable, "not leader"}; }

}  // namespace

std::string NoLeaderText(Duration leader_retry) {
  return "need to forward but no known leader in " +
         UpstreamDurationText(static_cast<std::uint64_t>(leader_retry.millis()));
}

net::Status ErrorOfWrite(const node::Outcome& result, Routing routing, bool has_request_id, Duration leader_retry) {
  const std::string& detail = result.reply.detail();
  if (result.stopped) return Stopped();
  if (result.lacks_leader() && routing == Routing::kRedirect) return NotLeader();
  if (result.lacks_leader()) return {net::Code::kInternal, "can not forward any more: " + NoLeaderText(leader_retry)};
  switch (result.reply.error()) {
    case pb::FORWARD_UNREACHABLE: return {net::Code::kInternal, "ConnectionError: " + detail};
    case pb::FORWARD_BUSY:
      return {net::Code::kUnavailable, WithDetail("busy, try again", detail), net::Limit::kRequests};
    case pb::FORWARD_NO_SPACE: return {net::Code::kResourceExhausted, detail};
    // Not retryable: they would fail the same way on every node.
    case pb::FORWARD_FEATURE_OFF: return {net::Code::kFailedPrecondition, detail};
    case pb::FORWARD_REFUSED:
      return {net::Code::kResourceExhausted, WithDetail("the write can not be replicated", detail)};
    default:
      return {has_request_id ? net::Code::kUnavailable : net::Code::kUnknown,
              WithDetail("unknown outcome: the write may or may not take effect", detail)};
  }
}

net::Status ErrorOfLargeAnswer(std::uint64_t bytes, std::uint64_t bytes_max) {
  return {net::Code::kOutOfRange, "Error, encoded message length too large: found " + std::to_string(bytes) +
                                      " bytes, the limit is: " + std::to_string(bytes_max) + " bytes"};
}

// Nobody has counted beyond the limit, so that a repetition is told the same.
net::Status ErrorOfLeftOut(std::uint64_t reply_bytes_max) {
  net::Status error = ErrorOfLargeAnswer(reply_bytes_max + 1, reply_bytes_max);
  error.text +=
      "; the write took effect: read less in one transaction, or raise `grpc_api_max_message_size` on every node";
  return error;
}

// A byte takes up to four characters. The text and its frame then take half of what the parser may take.
std::optional<net::Status> ErrorOfLargeJson(std::uint64_t reply_bytes, std::uint64_t request_bytes_max) {
  if (request_bytes_max == 0 || reply_bytes <= request_bytes_max / 2) return std::nullopt;
  net::Status error = ErrorOfLargeAnswer(reply_bytes, request_bytes_max / 2);
  error.text += "; the write took effect: use the call Transaction, or raise `memory_budget`";
  return error;
}

net::Status ErrorOfCancelled() { return {net::Code::kCancelled, "the client has gone"}; }

net::Status ErrorOfMalformed(const std::string& type) {
  return {net::Code::kInternal, "the request is no valid " + type + ": broken encoding, or text that is not UTF-8"};
}

net::Status ErrorOfRead(node::ReadStatus status) {
  if (status == node::ReadStatus::kStopped) return Stopped();
  if (status == node::ReadStatus::kBehind) return Behind();
  if (status == node::ReadStatus::kBusy)
    return {net::Code::kUnavailable, "busy, try again: too many reads are waiting", net::Limit::kRequests};
  return NotLeader();
}

net::Status ErrorOfState(node::StateDefect defect) {
  return {net::Code::kUnavailable,
          std::string("this node has no usable state: ") + CauseOf(defect) + "; ask another node"};
}

net::Status ErrorOfHeldState() {
  return {net::Code::kUnavailable,
          "the disk of this node is almost full, and this call kept deleted records on it while its client did not "
          "read; call again, and read without pausing"};
}

net::Status ErrorOfWatch(node::WatchRefusal refusal) {
  switch (refusal) {
    case node::WatchRefusal::kTooMany:
      return {net::Code::kResourceExhausted,
              "too many watches are open on this node (`watch.streams_max`): close some, or watch another node",
              net::Limit::kWatches};
    case node::WatchRefusal::kOff:
      return {net::Code::kUnavailable, "watches are switched off on this node (`watch.on`): watch another node"};
    case node::WatchRefusal::kStateWrong: return StateWrong();
    case node::WatchRefusal::kOutOfTouch: return OutOfTouch();
    case node::WatchRefusal::kBehind: return Behind();
    case node::WatchRefusal::kBusy: return ErrorOfRead(node::ReadStatus::kBusy);
    case node::WatchRefusal::kStopped: break;
  }
  return Stopped();
}

net::Status ErrorOfTooManyOnConnection(std::size_t watches_max) {
  return {net::Code::kResourceExhausted,
          "this connection has " + std::to_string(watches_max) +
              " watches open already (`watch.streams_per_connection_max`): close some, "
              "or open another connection",
          net::Limit::kWatches};
}

net::Status ErrorOfWatchEnd(node::WatchEnd end) {
  switch (end) {
    case node::WatchEnd::kCancelled: return ErrorOfCancelled();
    case node::WatchEnd::kTooSlow:
      return {net::Code::kUnavailable,
              "the watch fell behind: more changes were waiting for it than `watch.buffer_bytes` holds; read the "
              "present state and watch again"};
    case node::WatchEnd::kNoMemory:
      return {net::Code::kUnavailable,
              "the watch fell behind: more changes were waiting for slow watches than `watch.memory_bytes` holds; read "
              "the present state and watch again"};
    case node::WatchEnd::kNoSpace: return ErrorOfHeldState();
    case node::WatchEnd::kStateReplaced:
      return {net::Code::kUnavailable,
              "this node was too far behind and got its state as a snapshot, so that the changes in between are not "
              "known; read the present state and watch again"};
    case node::WatchEnd::kStateWrong: return StateWrong();
    case node::WatchEnd::kOutOfTouch: return OutOfTouch();
    case node::WatchEnd::kBehind: return Behind();
    case node::WatchEnd::kStopped: break;
  }
  return Stopped();
}

}  // namespace metasrv::server
