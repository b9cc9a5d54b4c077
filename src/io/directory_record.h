#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::io {

// What a data directory knows about itself, besides its id (docs/decisions/0035). Never replicated or exported.
struct DirectoryRecord {
  Endpoint home;             // the raft address at which the directory took its id
  Incarnation former{};      // the id under which it last counted, before it moved; 0: it has not moved
  Incarnation pledge{};      // the former id of the only directory that may count it for a fork; 0: none
  ClusterId follows{};       // the fork that it has chosen, whatever its log says so far; 0: none
  ClusterId bootstrapped{};  // the cluster that it began as an empty directory; 0: none

  friend bool operator==(const DirectoryRecord&, const DirectoryRecord&) = default;
};

// What a start could not use of a data directory. The corrupt files are still in place (docs/decisions/0045).
enum class Corruption : std::uint8_t {
  kNone,
  kSuspectState,  // the last process met corruption, so the node runs as with kState; the state may still open
  kState,         // the node runs on its log, and on a quarantined outline of its state
  kLog,           // the node runs on empty stores
};

// How far the repair or the replacement of a data directory has come.
struct Repair {
  Corruption corruption{};
  bool rejoins = false;            // the stores take the place of a member's
  bool keeps_data = false;         // that member's corrupt data is still on the disk
  ClusterId cluster{};             // of that member; 0: unknown
  std::vector<Endpoint> voters{};  // to ask for that member's place, or whether the verdict still holds
  std::string verdict{};           // a leader has found another history in the directory; empty: none has
};

}  // namespace metasrv::io
