#pragma once

#include <cstdint>
#include <variant>

#include "lifecycle/base/output.h"

namespace metasrv::lifecycle {

// The states of a Lifecycle; docs/internals/start.md has their diagram.
enum class StateName : std::uint8_t {
  // Admission decides whether the directory may take part in Raft.
  kEmpty,
  kBootstrapping,
  kCorrupt,
  kDiverged,
  kUndecided,
  kImported,
  kMoved,
  kForking,
  // Membership makes an admitted directory a member, and keeps it one.
  kJoining,
  kRegistering,
  kServing,
  kFailed,
};

// Each of these types leads to the state of that name, in which the node starts afresh.
struct ToUndecided {
  bool must_register = false;       // write the node's record to the node table even if it is current
  bool must_seek_survivor = false;  // enter Imported first
};
struct ToImported {
  Instant until;  // a single voter has no peer to ask, and waits until then for a cluster to claim it
};
struct ToMoved {};
struct ToJoining {
  bool was_removed = false;  // the process keeps running without a request, because a restart would undo the removal
};
struct ToRegistering {
  bool must_write = false;  // write the record even if it is current
};
struct ToServing {};

// The result of a state's step or event: it stays, with its reason to wait; it ends the node; or another state follows.
using Next = std::variant<Wait, Failure, ToUndecided, ToImported, ToMoved, ToJoining, ToRegistering, ToServing>;

}  // namespace metasrv::lifecycle
