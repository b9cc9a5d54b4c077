#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/ids.h"
#include "log.pb.h"
#include "sm/record.h"

namespace metasrv::sm {

// One record's change, as watchers see it (kv-semantics.md §11).
struct Change {
  std::string key;
  SharedRecord before;
  SharedRecord after;
};

class ChangeLog;

// What one entry did. For a write that was known already (dedup.h): the reply of the first time. `reply` is unset for
// blank and membership entries and for SetFeature.
struct Applied {
  LogId id;
  pb::AppliedState reply;
  bool is_awaited = true;  // LogEntry::is_awaited
  std::vector<Change> changes;
  std::shared_ptr<const ChangeLog> bulk_changes;  // of a bulk entry, instead of `changes`
  bool unreadable = false;  // the command can not be parsed: the entry counts as applied and did nothing
};

}  // namespace metasrv::sm
