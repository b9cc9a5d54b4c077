#pragma once

#include <generator>
#include <memory>
#include <optional>
#include <string>

#include "archive.pb.h"
#include "backup/format/record.h"
#include "io/log_store.h"
#include "sm/store.h"

namespace metasrv::backup {

// Everything a backup is made of, as of one moment: log and state agree with each other.
struct Source {
  NodeId node_id;
  std::optional<HardState> hard_state;
  std::optional<LogId> committed;
  std::optional<LogId> purged;
  std::unique_ptr<io::EntryCursor> log;     // contiguous, ascending; null: no entries
  std::shared_ptr<const sm::Reader> state;  // frozen
  // The newest membership has a voter besides this node, so entries may have been committed without this log.
  bool has_other_voters = false;
};

// These generators produce a complete backup (export-format.md §10.2), and hold one log entry, row or block of rows at
// a time. They read nothing before their first item is asked for. The state is left out only if the source never held
// anything (§10.6).

// A consumer may move from a record. Otherwise the next one reuses its memory.
[[nodiscard]] std::generator<Record&> ExportRecords(Source source);
// Yields the text of each record, without "\n".
[[nodiscard]] std::generator<const std::string&> ExportLines(Source source);
// Yields the lines and blocks of rows of a binary backup, which leaves out the log entries that the state has applied.
[[nodiscard]] std::generator<pb::BackupPart&> ExportParts(Source source);

}  // namespace metasrv::backup
