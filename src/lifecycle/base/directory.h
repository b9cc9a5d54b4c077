#pragma once

#include <map>
#include <optional>

#include "common/prng.h"
#include "consensus/membership.h"
#include "io/directory_record.h"

namespace metasrv::lifecycle {

// The identity of a data directory: its directory id and its record. Both are stored in one atomic write. A directory
// *counts* if the membership accepts its id for its node's votes and acknowledgements (docs/decisions/0013).
struct Directory {
  Incarnation id;
  io::DirectoryRecord record;

  // Returns whether the directory has moved, and the operator has not restored its former id with `confirm-move`.
  [[nodiscard]] bool HasNewId() const { return record.former != Incarnation() && record.former != id; }

  friend bool operator==(const Directory&, const Directory&) = default;
};

// Returns the cluster that a directory is *bound* to, or nullopt while it has no entries and has chosen none.
[[nodiscard]] std::optional<ClusterId> ClusterOf(const io::DirectoryRecord& record, ClusterId of_log);

// Returns the cluster of a sender that has turned to the cluster `asked`. Two senders name none, and mean that one: a
// join request in upstream's form, which has no directory, and an empty node of the previous release during an upgrade.
[[nodiscard]] ClusterId ClusterOfSender(ClusterId named, Incarnation directory, ClusterId asked);

// What a start finds in a data directory.
struct Stored {
  NodeId node;
  std::optional<Incarnation> id;  // nullopt if the directory is new, or imported and never started
  // Nullopt if `id` is, and also if the directory has stored its id without a record.
  std::optional<io::DirectoryRecord> record;
  bool is_empty = false;                 // it has no term, entry or state, so it has promised nothing
  bool has_entries = false;              // in its log or in its state
  const Membership& membership;          // the newest membership in the log
  std::map<NodeId, Endpoint> addresses;  // of this node and of the members, according to the log
};

// The result of OpenDirectory.
struct Opened {
  Directory directory;
  bool must_store = false;  // `directory` must be durable before the process sends anything
};

// Determines the identity of the directory when its node starts at the address `here`. A directory never keeps its id
// at another address, because it may be a copy (docs/decisions/0035). A directory with entries is bound to a cluster id
// from here on, and any other is bound to none (docs/decisions/0056).
[[nodiscard]] Opened OpenDirectory(const Stored& stored, const Endpoint& here, Prng random);

// Returns a new random directory id. Votes under that id count only after a membership has recorded it.
[[nodiscard]] Incarnation DrawDirectoryId(Prng& random);

}  // namespace metasrv::lifecycle
