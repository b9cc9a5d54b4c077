#pragma once

#include <map>
#include <optional>
#include <utility>

#include "common/ids.h"
#include "consensus/log.h"
#include "consensus/types.h"
#include "meta.pb.h"
#include "peer.pb.h"
#include "sm/store.h"

namespace metasrv::node {

// Who is reached where: the replicated node table, and what peers' messages say about themselves. The newest news wins,
// so that a member with a new address is reached before its registration is applied, and a fresh joiner before its
// record is. Who was removed stays known: the leader still has to tell it.
class Addresses {
 public:
  // Takes over what changed in the replicated node table since the last call: at the start, and when the whole state
  // was replaced.
  void Reload(const sm::Reader& state);

  // Records have been deleted from `state`.
  void ReloadTable(const sm::Reader& state);
  // Takes over what an entry of the stored log says about a member before it is applied. After a power cut the state
  // may be far behind its log, and without an address nobody could be asked for the vote that lets the log be applied.
  void Foresee(const Entry& entry);
  void OnAppended(const Entry& entry);

  // `command` of the entry `id` was applied and changed the node table in `state`. What was foreseen is no news:
  // members may have named a newer address since.
  void OnApplied(const LogId& id, const pb::Command& command, const sm::Reader& state);

  // A message from `id` named `endpoint` as its sender's address.
  void Learn(NodeId id, const Endpoint& endpoint);

  [[nodiscard]] std::optional<Endpoint> Find(NodeId id) const;

  // The address that the node table has for `id`, or will have once `log` is applied from `applied_end` on.
  [[nodiscard]] std::optional<Endpoint> Recorded(NodeId id, const Log& log, LogIndex applied_end) const;

  // The replicated node table.
  [[nodiscard]] const std::map<NodeId, meta::Node>& table() const { return table_; }

  // The stored log removes the record of `id`, but that entry is not applied yet.
  [[nodiscard]] bool IsBeingRemoved(NodeId id) const { return removals_.contains(id); }

  // The nodes that the stored log adds to the table, and does not remove again.
  [[nodiscard]] std::map<NodeId, Endpoint> BeingAdded() const;

  // The member other than `id` that is recorded at `endpoint`.
  [[nodiscard]] std::optional<NodeId> OtherUserOf(const Endpoint& endpoint, NodeId id) const;

 private:
  std::map<NodeId, meta::Node> table_;
  std::map<NodeId, Endpoint> endpoints_;
  std::map<NodeId, LogIndex> removals_;                     // foreseen, with their entries
  std::map<NodeId, std::pair<LogId, Endpoint>> overrides_;  // the last one appended for each node
  std::map<LogId, NodeId> foreseen_;  // the entries that add a node; a leader may still replace them
};

[[nodiscard]] Endpoint EndpointOf(const meta::Node& node);
[[nodiscard]] Endpoint EndpointOf(const pb::JoinRequest& join);

}  // namespace metasrv::node
