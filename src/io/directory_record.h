#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::io {

// What a data directory stores about itself besides its directory id. A node uses it to tell a directory that has moved
// to another address from a copy (docs/decisions/0035). It is never replicated or exported.
//
// A moved directory takes a new id, and so loses its vote. If a quorum of the voters has moved, they may *fork*: they
// continue their log under a new cluster id.
struct DirectoryRecord {
  Endpoint home;  // the Raft address at which the directory got its current id
  // The id under which the directory was last a member, before it moved; 0 if it has not moved.
  Incarnation former{};
  // A *pledge* is a moved voter's durable vote for the directory that is to create a fork. It is that directory's
  // former id, or 0 if there is none. Only that directory may count this one towards the fork's quorum.
  Incarnation pledge{};
  // The cluster id of the fork that the directory has chosen to join, even if its log still has another id; 0 if it has
  // chosen none.
  ClusterId follows{};
  // At most one of these two ids is set. A cluster id in the log takes precedence over both.
  ClusterId bootstrapped{};  // the cluster that this directory bootstrapped when it was empty; 0 if none
  ClusterId bound{};         // the cluster that a probe has named, or that an import has derived; 0 if none

  friend bool operator==(const DirectoryRecord&, const DirectoryRecord&) = default;
};

// Which store of a data directory was unusable at startup. The corrupt files are still in place (docs/decisions/0045).
enum class Corruption : std::uint8_t {
  kNone,
  kSuspectState,  // the previous process met corruption, so the node runs as with kState; the state may still open
  kState,         // the node runs quarantined, on its log and on only the metadata of its state
  kLog,           // the log is corrupt, so the node runs on empty stores
};

// The progress of repairing or replacing a data directory, as the stores report it to the node's lifecycle.
struct Repair {
  Corruption corruption{};
  bool rejoins = false;            // the stores replace those of a member, so the node must rejoin as that member
  bool keeps_data = false;         // the member's corrupt data is still on the disk
  ClusterId cluster{};             // the member's cluster; 0 if unknown
  std::vector<Endpoint> voters{};  // the voters to ask for readmission, or whether `verdict` still holds
  std::string verdict{};           // a leader's finding that this directory's history has diverged; empty if none
};

}  // namespace metasrv::io
