#include "archive/writer/ancestry.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "archive/bucket.h"
#include "common/result.h"
#include "node/peers/addresses.h"
#include "node/wire.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::archive {
namespace {

Origin::Parent ToParent(const pb::ClusterParent& parent) {
  return {ClusterId(parent.cluster_id()), parent.history(), LogIndex(parent.index())};
}

// Returns the cluster's ancestors, newest first: the parents of its forks, and then the source of its restore.
std::vector<Origin::Parent> AncestorsIn(const sm::Reader& state) {
  const pb::StoredMembership stored = sm::ReadLastMembership(state);
  const MembershipIdentity identity = node::FromProto(stored.identity());
  std::vector<Origin::Parent> ancestors;
  if (identity.fork) ancestors.push_back({identity.fork->parent, 0, identity.fork->entry.index.Prev()});
  for (const pb::ClusterParent& parent : std::views::reverse(stored.ancestors())) ancestors.push_back(ToParent(parent));
  if (const auto row = state.Get(sm::kParentRow)) ancestors.push_back(ToParent(sm::ParseRow<pb::ClusterParent>(*row)));
  // An import that kept the members records no parent. Only the directory ids show that the cluster began with data: a
  // bootstrap records one that started empty.
  const bool began_empty =
      !identity.disks.empty() && std::ranges::all_of(identity.disks, StartedEmpty, &RecordedDisk::disk);
  if (ancestors.empty() && !began_empty) {
    ancestors.push_back({ClusterId(), 0, sm::ReadLastApplied(state).value().index});
  }
  return ancestors;
}

}  // namespace

io::Result<std::optional<Origin::Parent>> FindParent(io::ObjectStore& store, const sm::Reader& state) {
  const std::vector<Origin::Parent> ancestors = AncestorsIn(state);
  if (ancestors.empty()) return std::nullopt;
  for (const Origin::Parent& ancestor : ancestors) {
    if (ancestor.cluster == ClusterId()) return ancestor;
    ASSIGN_OR_RETURN(const auto histories, ListHistories(store, ancestor.cluster));
    if (!histories.empty()) return ancestor;
  }
  return ancestors.front();
}

std::uint64_t SeqBeforeOwnWrites(const sm::Reader& state) {
  const pb::Import import = sm::ReadImport(state);
  const bool is_recorded = !import.is_seq_raise_due() && import.log_end() != 0;
  const bool is_fork = sm::ReadLastMembership(state).identity().has_fork();
  return is_recorded && !is_fork ? import.first_seq() : sm::ReadLastSeq(state);
}

// The leader's own record may still have the address from the backup, so its actual address is used instead.
bool IsRestoredInPlace(const sm::Reader& state, NodeId leader, const Endpoint& address) {
  const pb::Import import = sm::ReadImport(state);
  const auto is_former = [&import](const Endpoint& at) {
    return std::ranges::any_of(import.addresses(),
                               [&at](const pb::RaftAddress& one) { return node::FromProto(one) == at; });
  };
  const auto is_in_place = [&](const auto& member) {
    return is_former(member.first == leader ? address : node::EndpointOf(member.second));
  };
  const bool is_fork = sm::ReadLastMembership(state).identity().has_fork();
  return import.log_end() != 0 && !is_fork && std::ranges::any_of(sm::ReadNodes(state), is_in_place);
}

bool IsRestoredToEnd(const sm::Reader& state) {
  return sm::ParseRow<pb::ClusterParent>(state.Get(sm::kParentRow).value_or("")).is_end();
}

}  // namespace metasrv::archive
