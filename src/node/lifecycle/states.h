#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "common/ids.h"
#include "common/time.h"
#include "node/lifecycle/base/input.h"

// The states of a Lifecycle; docs/internals/start.md has their diagram.
namespace metasrv::lifecycle {

// The node is empty and may bootstrap, but first waits for an existing cluster to claim it as a member.
struct Listening {
  Instant until;  // the earliest time at which the node may bootstrap
  // The latest report about the backup archive; nullopt until one is requested.
  std::optional<ArchiveRead> archive{};
  bool voters_were_empty = false;  // at that report, all voters of the archived cluster were empty
};

// The first entries of the new cluster are being written.
struct Bootstrapping {};

// The log is corrupt. The node waits until the other voters can do without it.
struct Corrupt {};

// A leader has found that this directory has another history. The node examines whether that verdict still holds.
struct Diverged {};

// The node waits for the Begin event, and then chooses its next state.
struct Idle {
  bool must_register = false;       // write the node's record to the node table even if it is current
  bool must_seek_survivor = false;  // enter Imported first
};

// The directory is an import that no cluster has recorded. The node looks for a surviving member that has at least the
// same data.
struct Imported {
  Instant until;  // a single voter has no peer to ask, and waits until then for a cluster to claim it
  std::optional<Endpoint> survivor{};  // a surviving member; it is remembered until it answers differently
};

// The directory is at another address than its log says, so its votes and acknowledgements do not count.
struct Moved {
  Endpoint from;                  // the former address
  Instant since;                  // when `has_leader` last changed
  Instant fork_possible_at;       // when a fork last seemed possible
  Instant no_quorum_at;           // when the node last lacked a quorum of moved voters
  bool has_leader = false;        // a reachable member has a leader
  bool accepts_messages = false;  // the node accepts its cluster's Raft messages
  bool collects_pledges = false;  // the node asks the other moved voters for their pledges, in order to fork
};

// The node has created a fork, whose first entry is not durable yet.
struct Forking {};

// The node asks to join, because its log does not list it in the role that it wants.
struct Joining {
  std::optional<Instant> exhausted_since{};      // since when no address has been worth another attempt
  std::map<Endpoint, std::string> rejections{};  // the last rejection from each address
  bool was_removed = false;                      // the process keeps running, because a restart would undo the removal
};

// The node waits for a leader, and then brings its record in the node table up to date.
struct Registering {
  bool must_write = false;  // write the record even if it is current
  Instant retry_at{};
  Duration pause{};  // the backoff after the next failure
  std::optional<std::string> error{};
};

struct Serving {
  bool was_removed = false;  // the cluster has removed the node, which keeps running but does not ask to join
};

struct Failed {};

using State = std::variant<Listening, Bootstrapping, Corrupt, Diverged, Idle, Imported, Moved, Forking, Joining,
                           Registering, Serving, Failed>;

}  // namespace metasrv::lifecycle
