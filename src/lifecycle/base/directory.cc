#include "lifecycle/base/directory.h"

#include <utility>

#include "common/check.h"

namespace metasrv::lifecycle {
namespace {

std::optional<Endpoint> AddressOf(NodeId node, const Stored& stored) {
  const auto found = stored.addresses.find(node);
  return found == stored.addresses.end() ? std::nullopt : std::optional(found->second);
}

// Returns the cluster id of an import or a takeover whose log names none. Its members have different logs and cannot
// ask each other, so the id depends only on the voters and their addresses. A single member draws one, so that each of
// its imports is a cluster of its own.
ClusterId DeriveClusterId(const Stored& stored, Prng& random) {
  if (stored.membership.nodes.size() < 2) return ClusterId(random.Next() | 1U);
  std::uint64_t hash = 0;
  for (const NodeId voter : stored.membership.Voters())
    hash = Hash64(ToString(AddressOf(voter, stored).value_or(Endpoint())), MixHash(hash, voter.value()));
  return ClusterId(hash | 1U);
}

// Returns the home address of a directory without a record, which is its node's address in the log. A single-node
// import is at home wherever it first starts, because its address may be a placeholder (config-and-cli.md §6.8).
Endpoint HomeOf(const Stored& stored, const Endpoint& here) {
  const bool is_single_import = !stored.id && stored.membership.nodes.size() < 2;
  return is_single_import ? here : AddressOf(stored.node, stored).value_or(here);
}

// Gives the directory a new id for its new address. If it moves again before its cluster has recorded it, it keeps its
// former id and its pledge, so that it still succeeds the same voter.
Directory Move(Directory directory, const Stored& stored, const Endpoint& here, Prng& random) {
  io::DirectoryRecord& record = directory.record;
  const MembershipIdentity& identity = stored.membership.identity;
  // A learner has no recorded id, so its address shows whether the cluster had accepted it. Any later promotion has
  // recorded the current id.
  const bool was_counted = stored.membership.IsVoter(stored.node) ? identity.Recorded(stored.node) == directory.id
                                                                  : AddressOf(stored.node, stored) == record.home;
  if (record.former == Incarnation() || was_counted) {
    record.former = directory.id;
    record.pledge = {};
  }
  if (record.follows == identity.cluster) record.follows = {};
  record.home = here;
  directory.id = DrawDirectoryId(random);
  CHECK(directory.id != record.former);
  return directory;
}

}  // namespace

Incarnation DrawDirectoryId(Prng& random) { return MakeIncarnation(random.Next(), true); }

std::optional<ClusterId> ClusterOf(const io::DirectoryRecord& record, ClusterId of_log) {
  for (const ClusterId cluster : {record.follows, of_log, record.bound}) {
    if (cluster != ClusterId()) return cluster;
  }
  return std::nullopt;
}

ClusterId ClusterOfSender(ClusterId named, Incarnation directory, ClusterId asked) {
  return named == ClusterId() && (directory == Incarnation() || StartedEmpty(directory)) ? asked : named;
}

Opened OpenDirectory(const Stored& stored, const Endpoint& here, Prng random) {
  if (stored.is_empty) return {{DrawDirectoryId(random), {.home = here}}, true};
  Directory directory{stored.id.value_or(MakeIncarnation(random.Next(), false)),
                      stored.record.value_or(io::DirectoryRecord{.home = HomeOf(stored, here)})};
  io::DirectoryRecord& record = directory.record;
  if (!stored.has_entries) record.bound = record.follows = {};
  const bool derives = stored.has_entries && !ClusterOf(record, stored.membership.identity.cluster);
  if (derives) record.bound = DeriveClusterId(stored, random);
  if (record.home == here) return {std::move(directory), !stored.id || derives};
  return {Move(std::move(directory), stored, here, random), true};
}

}  // namespace metasrv::lifecycle
