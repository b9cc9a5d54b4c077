#pragma once

#include <optional>

#include "common/prng.h"
#include "consensus/membership.h"
#include "io/directory_record.h"

namespace metasrv::lifecycle {

// The identity of a data directory. Both parts are stored in one atomic write.
struct Directory {
  Incarnation id;
  io::DirectoryRecord record;

  friend bool operator==(const Directory&, const Directory&) = default;
};

// What a start finds in a data directory.
struct Stored {
  NodeId node;
  std::optional<Incarnation> id;              // none: new, or imported and never started
  std::optional<io::DirectoryRecord> record;  // none: as above, or an older version gave it its id
  bool is_empty = false;                      // no term, no entry and no state: it has promised nothing
  const Membership& membership;               // the newest one in its log
  std::optional<Endpoint> address;            // at which its log has its node
};

struct Opened {
  Directory directory;
  bool must_store = false;  // before the process sends anything
};

// The identity of the directory when its node starts at `here`. A directory never keeps its id at another address.
[[nodiscard]] Opened OpenDirectory(const Stored& stored, const Endpoint& here, Prng random);

// A new id. It counts only where a membership records it.
[[nodiscard]] Incarnation DrawDirectoryId(Prng& random);

}  // namespace metasrv::lifecycle
