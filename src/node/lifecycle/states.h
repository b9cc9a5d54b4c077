#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "common/ids.h"
#include "common/time.h"
#include "node/lifecycle/input.h"

// The states of a Lifecycle; docs/internals/start.md has their diagram.
namespace metasrv::lifecycle {

// An empty node that may bootstrap waits for a cluster to claim it.
struct Listening {
  Instant until;
  std::optional<ArchiveRead> archive{};  // none: it has not asked
  bool were_empty = false;               // all voters of the archive's cluster, at its last report
};

struct Bootstrapping {};

// The log is corrupt. The node waits until the other voters can do without it.
struct Corrupt {};

// A leader has convicted the directory of another history. The node examines whether that still holds.
struct Diverged {};

// Waits for Begin.
struct Idle {
  bool must_register = false;
  bool must_compare = false;  // it enters Imported first
};

// The directory is an import that its cluster has not recorded. It looks for a member that has more.
struct Imported {
  Instant until;                       // the only voter has no peer to ask, and waits this long for a claim
  std::optional<Endpoint> survivor{};  // once seen, it counts until it answers otherwise
};

// The directory is at another address than its log says, and does not count.
struct Moved {
  Endpoint from;
  Instant since;            // when `has_leader` last changed
  Instant hope_at;          // when a fork last seemed possible
  Instant lacking_at;       // when it last saw no quorum of moved voters
  bool has_leader = false;  // a member that it reaches has one
  bool listens = false;     // to its cluster's Raft messages
  bool gathers = false;
};

// The first entry of this node's fork is not durable yet.
struct Forking {};

// The log does not give the node the role that it wants.
struct Joining {
  std::optional<Instant> hopeless_since{};     // no address has been worth another attempt since then
  std::map<Endpoint, std::string> refusals{};  // by the cluster
  bool was_removed = false;                    // the process keeps running, because a restart would undo the removal
};

// Waits for a leader, then brings the node's record in the node table up to date.
struct Registering {
  bool must_write = false;  // also if the record is current
  Instant retry_at{};
  Duration pause{};
  std::optional<std::string> error{};
};

struct Serving {
  bool was_removed = false;  // it keeps running, and asks for nothing
};

struct Failed {};

using State = std::variant<Listening, Bootstrapping, Corrupt, Diverged, Idle, Imported, Moved, Forking, Joining,
                           Registering, Serving, Failed>;

}  // namespace metasrv::lifecycle
