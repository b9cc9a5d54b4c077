#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/transport.h"
#include "sim/checkers/verdict.h"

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

// Checks rpc::PeerTransport at the io::Transport boundary of all nodes.
class TransportContract {
 public:
  using Id = std::uint64_t;      // of a message or a call, from 1 on
  using Link = std::size_t;      // from one process to one address
  using Stream = std::uint64_t;  // on which a receiver gets messages; not 0

  // `window_bytes`: of a stream, as receivers announce it.
  TransportContract(std::size_t queue_bytes_max, std::size_t window_bytes, Verdict& verdict)
      : queue_bytes_max_(queue_bytes_max), window_bytes_(window_bytes), verdict_(verdict) {}

  [[nodiscard]] Link AddLink();
  // The id of the next message or call. Its bytes must contain it.
  [[nodiscard]] Id next_id() const { return sent_.size() + 1; }

  // All that return bool: false when the contract is broken.
  void OnMessageSent(Link link, std::string_view bytes);
  [[nodiscard]] bool OnMessageArrived(Id id, std::string_view bytes, Stream stream);

  void OnCallSent(std::string_view request);
  [[nodiscard]] bool OnRequestArrived(Id id, std::string_view request);
  void OnReplySent(Id id, std::string_view reply);
  [[nodiscard]] bool OnCallEnded(Id id, io::CallEnd end, std::string_view text);
  // The timeout of the call has passed.
  void OnCallDue(Id id);

 private:
  struct Sent {
    bool is_call = false;
    std::uint64_t hash = 0;
    bool has_arrived = false;
    // Of a message:
    Link link = 0;
    Id previous = 0;                // the last one before it that the link was not allowed to drop
    std::uint64_t sent_end = 0;     // LinkState::sent_bytes, with it
    Stream stream = 0;              // LinkState::stream when it was sent
    std::uint64_t arrived_end = 0;  // StreamState::arrived_bytes of that stream when it was sent
    // Of a call:
    std::optional<std::uint64_t> reply_hash = {};
    std::optional<io::CallEnd> end = {};
  };
  struct LinkState {
    Id last_kept = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t settled_bytes = 0;  // a prefix of them that has arrived or never will
    std::size_t largest = 0;          // message
    Stream stream = 0;                // the newest on which a message has arrived
  };
  struct StreamState {
    Id last_arrived = 0;
    std::uint64_t arrived_bytes = 0;
  };

  // Null when the contract is broken.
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
