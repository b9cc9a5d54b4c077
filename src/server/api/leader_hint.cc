#include "server/api/leader_hint.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace metasrv::server {
namespace {

// Returns whether `address` is a "host:port" that a client can use. Clients split it at the first ':', which rules out
// IPv6 addresses, and a header can carry only visible ASCII.
bool IsUsableHint(std::string_view address) {
  const std::size_t colon = address.find(':');
  if (colon == 0 || colon == std::string_view::npos) return false;
  if (!std::ranges::all_of(address, [](char c) { return c > ' ' && c <= '~'; })) return false;
  std::uint16_t port = 0;
  const char* const end = address.data() + address.size();
  const auto [parsed, error] = std::from_chars(address.data() + colon + 1, end, port);
  return error == std::errc() && parsed == end && port != 0;
}

}  // namespace

std::optional<std::string> LeaderHint(const node::Node& node) {
  const auto leader = node.leader();
  return leader && *leader != node.id() ? LeaderHint(node, *leader) : std::nullopt;
}

std::optional<std::string> LeaderHint(const node::Node& node, NodeId leader) {
  const auto found = node.nodes().find(leader);
  if (found == node.nodes().end() || !IsUsableHint(found->second.grpc_api_advertise_address())) return std::nullopt;
  return found->second.grpc_api_advertise_address();
}

std::optional<std::string> OtherNodeHint(const node::Node& node, std::size_t turn) {
  if (auto leader = LeaderHint(node)) return leader;
  const NodeSet others = Without(node.raft().membership().Voters(), node.id());
  return others.empty() ? std::nullopt : LeaderHint(node, others[turn % others.size()]);
}

}  // namespace metasrv::server
