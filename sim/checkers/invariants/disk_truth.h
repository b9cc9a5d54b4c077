#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "consensus/membership_history.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/verdict.h"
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

// Compares what a node believes with what its disk holds. `log` and `state` include the writes that are under way.
class DiskTruth {
 public:
  explicit DiskTruth(Verdict& verdict) : verdict_(verdict) {}

  // Judges term, vote and last entry, in constant time.
  void OnView(const NodeView& view, const LogImage& log);
  // Judges the membership in effect, and those that a truncation can bring back. Reads all entries that are not
  // applied.
  // The memberships before `import_point` are another cluster's.
  void OnMemberships(const NodeView& view, const MembershipHistory& known, const LogImage& log, const sm::Reader& state,
                     LogIndex import_point = {});
  // `node` drops the entries up to and including `last`.
  void OnPurge(NodeId node, const LogId& last, const sm::Reader& durable_state);
  // The node has `staged_rows` of a snapshot. Requires: a call whenever `is_full` changes.
  void OnSpace(const NodeView& view, bool is_full, std::size_t staged_rows);

 private:
  struct Full {
    std::uint32_t incarnation = 0;
    std::size_t staged_rows = 0;
  };

  Verdict& verdict_;
  std::map<NodeId, Full> full_;  // as of the last look
};

}  // namespace metasrv::sim
