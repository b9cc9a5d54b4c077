#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/ids.h"

namespace metasrv {

// A voter, and the disk that counts for it.
struct RecordedDisk {
  NodeId node;
  Incarnation disk;

  friend bool operator==(const RecordedDisk&, const RecordedDisk&) = default;
};

// Where a member of the parent cluster was reached before a fork.
struct FormerAddress {
  NodeId node;
  Endpoint address;

  friend bool operator==(const FormerAddress&, const FormerAddress&) = default;
};

// How a cluster began that continues the log of another one (docs/decisions/0035).
struct Fork {
  ClusterId parent;
  LogId entry;  // the first one that the parent's log does not have
  // A process at such an address belongs to the parent. An item is dropped when its node is promoted in this cluster.
  std::vector<FormerAddress> former{};

  friend bool operator==(const Fork&, const Fork&) = default;
};

// Which disks a cluster counts on. Two data directories that were used under one node id are two different servers in
// the sense of the thesis (§3.2: servers keep what they promised on stable storage), so a voter is a pair of id and
// incarnation (docs/decisions/0013).
struct MembershipIdentity {
  ClusterId cluster;                  // none in a membership that came from a backup
  std::vector<RecordedDisk> disks{};  // of voters only, as far as they are known; one per node
  std::optional<Fork> fork{};

  // The disk that counts for `id`; 0 when none is recorded.
  [[nodiscard]] Incarnation Recorded(NodeId id) const;
  // From now on `disk` counts for `id`.
  void Record(NodeId id, Incarnation disk);

  friend bool operator==(const MembershipIdentity&, const MembershipIdentity&) = default;
};

// A new incarnation. `started_empty`: the directory was empty and its node joins a cluster, in contrast to one that
// holds a backup or founded the cluster. The lowest bit says so, that everybody who meets the number can tell.
[[nodiscard]] Incarnation MakeIncarnation(std::uint64_t random, bool started_empty);
[[nodiscard]] bool StartedEmpty(Incarnation disk);

// Whether promises made by `disk` count where `recorded` is written down. Where nothing is, any disk does that was not
// started empty: an empty one can only be a replacement.
[[nodiscard]] bool Counts(Incarnation recorded, Incarnation disk);

}  // namespace metasrv
