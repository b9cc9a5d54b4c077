#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "consensus/membership_history.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/storage/log_image.h"
#include "sm/store.h"

namespace metasrv::sim {

inline constexpr Property kActsOnItsDisk = {
    "a node acts on what it has stored",
    "The term, the vote and the last entry that a node acts on are those that it has given to its disk.",
    "Ongaro's thesis, §3.8"};

inline constexpr Property kMembershipOfLog = {
    "a node counts on the membership of its log",
    "A node counts on the members and disks that the last membership in its log names, or else the one in its state.",
    "Ongaro's thesis, §4.1"};

inline constexpr Property kPurgeFollowsState = {"a purge follows the durable state",
                                                "A node purges only entries that its state keeps through any crash.",
                                                "Ongaro's thesis, §5.1"};

inline constexpr Property kFullDiskTakesNoState = {
    "a full disk takes no snapshot", "A node that knows its disk to be full stores no piece of a snapshot.",
    "docs/internals/storage.md, Full disks"};

// Checks that a node's Raft state in memory matches what the node has written to its disk. The `log` and `state`
// arguments include writes that are not yet durable.
class DiskTruth {
 public:
  explicit DiskTruth(Verdict& verdict) : verdict_(verdict) {}

  // Checks the term, the vote and the last entry. Takes constant time.
  void OnView(const NodeView& view, const LogImage& log);
  // Checks the membership in effect, and the earlier ones that a truncation could bring back. Reads all unapplied
  // entries. Memberships before `import_point` belong to another cluster, and are ignored.
  void OnMemberships(const NodeView& view, const MembershipHistory& known, const LogImage& log, const sm::Reader& state,
                     LogIndex import_point = {});
  // Checks that `durable_state` has applied the entries up to and including `last`, which `node` purges.
  void OnPurge(NodeId node, const LogId& last, const sm::Reader& durable_state);
  // Checks that `staged_rows`, the number of rows received of a snapshot, does not grow while the disk is full.
  // Requires: a call whenever `is_full` changes.
  void OnSpace(const NodeView& view, bool is_full, std::size_t staged_rows);

 private:
  struct FullDisk {
    std::uint32_t incarnation = 0;
    std::size_t staged_rows = 0;
  };

  Verdict& verdict_;
  std::map<NodeId, FullDisk> full_;  // The machines whose disk was full at the last OnSpace.
};

}  // namespace metasrv::sim
