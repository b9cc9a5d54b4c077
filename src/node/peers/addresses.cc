#include "node/peers/addresses.h"

#include <cstdint>
#include <utility>

#include "log.pb.h"
#include "node/wire.h"
#include "sm/read.h"

namespace metasrv::node {

Endpoint EndpointOf(const meta::Node& node) { return {node.addr(), static_cast<std::uint16_t>(node.port())}; }

Endpoint EndpointOf(const pb::JoinRequest& join) { return {join.host(), static_cast<std::uint16_t>(join.port())}; }

void Addresses::Reload(const sm::Reader& state) {
  std::map<NodeId, meta::Node> now = sm::ReadNodes(state);
  for (const auto& [id, node] : now) {
    const auto before = table_.find(id);
    if (before == table_.end() || EndpointOf(before->second) != EndpointOf(node)) endpoints_[id] = EndpointOf(node);
  }
  table_ = std::move(now);
  removals_.clear();
  foreseen_.clear();
}

void Addresses::ReloadTable(const sm::Reader& state) { table_ = sm::ReadNodes(state); }

void Addresses::Foresee(const Entry& entry) {
  OnAppended(entry);
  const pb::Command command = NodeCommandIn(entry);
  if (command.has_remove_node()) removals_[NodeId(command.remove_node().node_id())] = entry.id.index;
  if (!command.has_add_node()) return;
  const NodeId added(command.add_node().node_id());
  foreseen_[entry.id] = added;
  removals_.erase(added);
  Learn(added, EndpointOf(command.add_node().node()));
}

void Addresses::OnAppended(const Entry& entry) {
  const pb::Command command = NodeCommandIn(entry);
  const meta::CmdAddNode& add = command.add_node();
  if (add.overriding()) overrides_[NodeId(add.node_id())] = {entry.id, EndpointOf(add.node())};
  // A membership takes effect before it is applied, and a former node may have had the same id.
  if (!table_.contains(NodeId(add.node_id()))) Learn(NodeId(add.node_id()), EndpointOf(add.node()));
}

void Addresses::OnApplied(const LogId& id, const pb::Command& command, const sm::Reader& state) {
  ReloadTable(state);
  std::erase_if(removals_, [&id](const auto& removal) { return removal.second <= id.index; });
  const bool was_foreseen = foreseen_.contains(id);
  std::erase_if(foreseen_, [&id](const auto& addition) { return addition.first.index <= id.index; });
  const auto added = table_.find(NodeId(command.add_node().node_id()));
  if (was_foreseen || !command.has_add_node() || added == table_.end()) return;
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

std::optional<Endpoint> Addresses::Recorded(NodeId id, const Log& log, LogIndex applied_end) const {
  if (!table_.contains(id)) return std::nullopt;
  if (const auto found = overrides_.find(id); found != overrides_.end()) {
    const auto& [entry, address] = found->second;
    if (entry.index >= applied_end && log.IdAt(entry.index) == entry) return address;
  }
  return EndpointOf(table_.at(id));
}

std::map<NodeId, Endpoint> Addresses::BeingAdded() const {
  std::map<NodeId, Endpoint> nodes;
  for (const auto& [entry, id] : foreseen_) {
    if (const auto address = Find(id); address && !IsBeingRemoved(id)) nodes[id] = *address;
  }
  return nodes;
}

std::optional<NodeId> Addresses::OtherUserOf(const Endpoint& endpoint, NodeId id) const {
  for (const auto& [user, node] : table_) {
    if (user != id && EndpointOf(node) == endpoint) return user;
  }
  return std::nullopt;
}

}  // namespace metasrv::node
