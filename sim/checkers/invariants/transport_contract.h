#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/transport.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kDeliveredAsSent = {
    "the transport delivers what was sent",
    "A message, a request or a reply arrives with the bytes that it was sent with, and at most once.",
    "src/io/transport.h"};
inline constexpr Property kStreamsKeepOrder = {
    "a stream keeps its messages",
    "The messages of one stream arrive in order, and none is missing between them unless the queue was full.",
    "src/rpc/README.md"};
inline constexpr Property kQueuesAreBounded = {
    "the queue for a peer is bounded", "The transport drops a message when `queue_bytes_max` wait for its peer.",
    "src/rpc/peer_transport.h"};
inline constexpr Property kCallsEndTruly = {
    "a call reports its true end",
    "A call ends once, by its timeout at the latest. A request that is reported as not sent is never delivered.",
    "src/io/transport.h"};

// Checks that rpc::PeerTransport keeps the contract of io::Transport. It sees every message and call as any node sends
// or receives it.
class TransportContract {
 public:
  using Id = std::uint64_t;      // Identifies a message or a call. Starts at 1.
  using Link = std::size_t;      // Identifies the path from one process to one address.
  using Stream = std::uint64_t;  // Identifies a stream on which a receiver gets messages. Never 0.

  // `window_bytes` is the flow control window that receivers announce for a stream.
  TransportContract(std::size_t queue_bytes_max, std::size_t window_bytes, Verdict& verdict)
      : queue_bytes_max_(queue_bytes_max), window_bytes_(window_bytes), verdict_(verdict) {}

  [[nodiscard]] Link AddLink();
  // Returns the id of the next message or call. The caller must embed this id in the bytes that it sends.
  [[nodiscard]] Id next_id() const { return sent_.size() + 1; }

  // The functions that return bool return false if the contract is broken.
  void OnMessageSent(Link link, std::string_view bytes);
  // A message that is sent ahead has no order, and may be dropped.
  void OnMessageSentAhead(std::string_view bytes);
  bool OnMessageArrived(Id id, std::string_view bytes, Stream stream);

  void OnCallSent(std::string_view request);
  bool OnRequestArrived(Id id, std::string_view request);
  void OnReplySent(Id id, std::string_view reply);
  bool OnCallEnded(Id id, io::CallEnd end, std::string_view text);
  // Checks that the call `id`, whose timeout has just passed, has ended.
  void OnCallDue(Id id);

 private:
  struct Sent {
    bool is_call = false;
    std::uint64_t hash = 0;
    bool has_arrived = false;
    // The following fields are used for messages.
    bool is_ahead = false;
    Link link = 0;
    Id previous = 0;                // The link's last earlier message that must not be dropped.
    std::uint64_t sent_end = 0;     // LinkState::sent_bytes, including this message.
    Stream stream = 0;              // LinkState::stream when this message was sent.
    std::uint64_t arrived_end = 0;  // StreamState::arrived_bytes of that stream at that time.
    // The following fields are used for calls.
    std::optional<std::uint64_t> reply_hash = {};
    std::optional<io::CallEnd> end = {};
  };
  struct LinkState {
    Id last_kept = 0;  // The last message that the link is not allowed to drop.
    std::uint64_t sent_bytes = 0;
    std::uint64_t settled_bytes = 0;  // The prefix of `sent_bytes` that has arrived or never will.
    std::size_t largest = 0;          // The size of the largest message sent.
    Stream stream = 0;                // The newest stream on which a message has arrived.
  };
  struct StreamState {
    Id last_arrived = 0;
    std::uint64_t arrived_bytes = 0;
  };

  // Marks the message or call `id` as arrived, and returns its record. Returns null if the contract is broken.
  [[nodiscard]] Sent* Arrive(Id id, bool is_call, std::string_view bytes);
  bool Broken(const Property& property, Id id, const std::string& what);

  const std::size_t queue_bytes_max_;
  const std::size_t window_bytes_;
  Verdict& verdict_;
  std::vector<Sent> sent_;
  std::vector<LinkState> links_;
  std::map<Stream, StreamState> streams_;
};

}  // namespace metasrv::sim
