#include "node/peers/addresses.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <string_view>
#include <utility>

#include "log.pb.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// Whether the bytes of a Command say that it adds a node. Steps over everything else: a start asks this of every entry
// that was not applied.
bool AddsNode(std::string_view command) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(command.data()), static_cast<int>(command.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    if (WireFormatLite::GetTagFieldNumber(tag) == pb::Command::kAddNodeFieldNumber) return true;
    if (!WireFormatLite::SkipField(&in, tag)) return false;
  }
  return false;
}

}  // namespace

Endpoint EndpointOf(const meta::Node& node) { return {node.addr(), static_cast<std::uint16_t>(node.port())}; }

Endpoint EndpointOf(const pb::JoinRequest& join) { return {join.host(), static_cast<std::uint16_t>(join.port())}; }

void Addresses::Reload(const sm::Reader& state) {
  std::map<NodeId, meta::Node> now = sm::ReadNodes(state);
  for (const auto& [id, node] : now) {
    const auto before = table_.find(id);
    if (before == table_.end() || EndpointOf(before->second) != EndpointOf(node)) endpoints_[id] = EndpointOf(node);
  }
  table_ = std::move(now);
}

void Addresses::Foresee(const Entry& entry) {
  foreseen_end_ = entry.id.index.Next();
  pb::Command command;
  if (entry.kind != EntryKind::kNormal || !AddsNode(*entry.payload)) return;
  if (sm::ParseCommand(*entry.payload, command) && command.has_add_node())
    Learn(NodeId(command.add_node().node_id()), EndpointOf(command.add_node().node()));
}

void Addresses::OnApplied(LogIndex index, const pb::Command& command, const sm::Reader& state) {
  table_ = sm::ReadNodes(state);
  const auto added = table_.find(NodeId(command.add_node().node_id()));
  if (index < foreseen_end_ || !command.has_add_node() || added == table_.end()) return;
  Learn(added->first, EndpointOf(added->second));
}

void Addresses::Learn(NodeId id, const Endpoint& endpoint) {
  if (endpoint.port == 0 || endpoint.host.empty()) return;
  Endpoint& known = endpoints_[id];
  if (known != endpoint) known = endpoint;
}

std::optional<Endpoint> Addresses::Find(NodeId id) const {
  const auto found = endpoints_.find(id);
  return found == endpoints_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<NodeId> Addresses::OtherUserOf(const Endpoint& endpoint, NodeId id) const {
  for (const auto& [user, node] : table_) {
    if (user != id && EndpointOf(node) == endpoint) return user;
  }
  return std::nullopt;
}

}  // namespace metasrv::node
