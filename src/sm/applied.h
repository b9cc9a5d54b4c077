#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/ids.h"
#include "log.pb.h"
#include "sm/record.h"

namespace metasrv::sm {

[[nodiscard]] inline std::size_t MemoryOf(const SharedRecord& record) {
  return record ? sizeof(Record) + record->stored().size() : 0;
}

// One record's change, as watchers see it (kv-semantics.md §11).
struct Change {
  std::string key;
  SharedRecord before;
  SharedRecord after;

  // Returns the memory of the key and the records.
  [[nodiscard]] std::size_t memory() const { return key.size() + MemoryOf(before) + MemoryOf(after); }
};

class ChangeLog;

// The result of applying one entry. A duplicate of an earlier write (dedup.h) gets the reply of the first attempt.
// `reply` is unset for blank and membership entries and for SetFeature.
struct Applied {
  LogId id;
  pb::AppliedState reply;
  bool is_awaited = true;  // a client waits for the reply; copied from LogEntry::is_awaited
  std::vector<Change> changes;
  std::shared_ptr<const ChangeLog> bulk_changes;  // replaces `changes` for a bulk entry
  bool changes_epochs = false;                    // the entry has changed the stored leader epochs
  bool raises_seq = false;                        // see seq_raise.h
  bool unreadable = false;  // the command cannot be parsed, so the entry was applied without effect
};

}  // namespace metasrv::sm
