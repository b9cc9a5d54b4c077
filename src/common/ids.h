#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/strong.h"

namespace metasrv {

using NodeId = Strong<struct NodeIdTag>;
using Term = Strong<struct TermTag>;

// The directory id: drawn at random when a data directory is first used or has moved, and stored in it.
// 0: not known. See consensus/identity.h.
using Incarnation = Strong<struct IncarnationTag>;
// Names a cluster: drawn at random by the leader that first writes it down. 0: not known.
using ClusterId = Strong<struct ClusterIdTag>;

// Sequence number of a record in the key-value store; 0 means "absent" (kv-semantics.md §5).
using Seq = Strong<struct SeqTag>;

// Position in the Raft log. The first entry of a log has index 0, as in the backup format.
class LogIndex {
 public:
  constexpr LogIndex() = default;
  constexpr explicit LogIndex(std::uint64_t value) : value_(value) {}

  [[nodiscard]] constexpr std::uint64_t value() const { return value_; }
  [[nodiscard]] constexpr LogIndex Next() const { return LogIndex(value_ + 1); }
  // Requires: not the first index of a log.
  [[nodiscard]] constexpr LogIndex Prev() const { return LogIndex(value_ - 1); }

  friend constexpr auto operator<=>(LogIndex, LogIndex) = default;

 private:
  std::uint64_t value_ = 0;
};

// One leadership, in the order of time. A term has one leader here; of databend-meta's leaders several may share a
// term, the one with the highest node id last.
struct LeaderId {
  Term term;
  NodeId node_id;

  friend constexpr auto operator<=>(const LeaderId&, const LeaderId&) = default;
};

// Identifies one entry of one history. The whole of it counts: logs that databend-meta has left may hold different
// entries of one term at one index.
struct LogId {
  Term term;
  NodeId leader;
  LogIndex index;

  [[nodiscard]] constexpr LeaderId leader_id() const { return {term, leader}; }

  friend constexpr auto operator<=>(const LogId&, const LogId&) = default;
};

// "T<term>-N<node>.<index>", the text form of grpc-api.md §8.1.
[[nodiscard]] std::string ToString(const LogId& id);

// Where a node's raft port is reached: a host name or address, and a port. An IPv6 address may have its brackets or
// not: both are the same endpoint, as older nodes wrote it without.
struct Endpoint {
  std::string host;
  std::uint16_t port = 0;

  friend bool operator==(const Endpoint& a, const Endpoint& b) { return (a <=> b) == 0; }
  friend std::strong_ordering operator<=>(const Endpoint& a, const Endpoint& b);
};

// The host without the brackets that an IPv6 address has before a port.
[[nodiscard]] std::string_view WithoutBrackets(std::string_view host);

// "host:port", the form to dial and to show: an IPv6 address has brackets.
[[nodiscard]] std::string ToString(const Endpoint& endpoint);
// Splits at the last ':'; an IPv6 host needs its brackets, which are kept. Errors: none when there is no valid port.
[[nodiscard]] std::optional<Endpoint> SplitHostPort(std::string_view address);

}  // namespace metasrv
