#include "node/lifecycle/base/directory.h"

#include <utility>

#include "common/check.h"

namespace metasrv::lifecycle {
namespace {

// Returns the home address of a directory without a record, which is its node's address in the log. A single-node
// import is at home wherever it first starts, because its address may be a placeholder (config-and-cli.md §6.8).
Endpoint HomeOf(const Stored& stored, const Endpoint& here) {
  const bool is_single_import = !stored.id && stored.membership.nodes.size() < 2;
  return is_single_import ? here : stored.address.value_or(here);
}

// Gives the directory a new id for its new address. If it moves again before its cluster has recorded it, it keeps its
// former id and its pledge, so that it still succeeds the same voter.
Directory Move(Directory directory, const Stored& stored, const Endpoint& here, Prng& random) {
  io::DirectoryRecord& record = directory.record;
  const MembershipIdentity& identity = stored.membership.identity;
  // A learner has no recorded id, so its address shows whether the cluster had accepted it. Any later promotion has
  // recorded the current id.
  const bool was_counted = stored.membership.IsVoter(stored.node) ? identity.Recorded(stored.node) == directory.id
                                                                  : stored.address == record.home;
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

Opened OpenDirectory(const Stored& stored, const Endpoint& here, Prng random) {
  if (stored.is_empty) return {{DrawDirectoryId(random), {.home = here}}, true};
  Directory directory{stored.id.value_or(MakeIncarnation(random.Next(), false)),
                      stored.record.value_or(io::DirectoryRecord{.home = HomeOf(stored, here)})};
  if (directory.record.home == here) return {std::move(directory), !stored.id};
  return {Move(std::move(directory), stored, here, random), true};
}

}  // namespace metasrv::lifecycle
