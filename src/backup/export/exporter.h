#pragma once

#include <cstddef>
#include <cstdint>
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

// Produces the records of a complete backup one by one (export-format.md §10.2), holding one state row
// or log entry at a time. The state lines are left out only when the source never held anything (§10.6).
class Exporter {
 public:
  // A binary backup leaves out the log entries that the state has applied.
  enum class Form : std::uint8_t { kJson, kBinary };

  explicit Exporter(Source source, Form form = Form::kJson);

  // Returns the next line or block of rows, or nullopt at the end. Requires: kBinary, unlike the other methods.
  [[nodiscard]] std::optional<pb::BackupPart> NextPart();

  // None at the end.
  [[nodiscard]] std::optional<Record> NextRecord();
  // Replaces `line` by the text of the next record, without "\n"; false at the end. `line` keeps its capacity, so reuse
  // it.
  [[nodiscard]] bool Next(std::string* line);
  // The record of the line that Next gave last.
  [[nodiscard]] const Record& record() const { return record_; }

 private:
  // The lines before the log entries, the entries, the whole-state scalars, then one table of rows after the other.
  enum class Stage { kLogScalars, kEntries, kStateScalars, kNodes, kExpire, kRecords, kEnd };

  [[nodiscard]] std::optional<Entry> NextEntry() { return source_.log ? source_.log->Next() : std::nullopt; }
  void SkipLogThrough(const LogId& last);
  // Makes `record_` the next one; false at the end.
  [[nodiscard]] bool Advance();
  // Makes `record_` the next one of the present stage; false when the stage is done.
  [[nodiscard]] bool Produce();
  [[nodiscard]] std::optional<Record> LogScalar(std::size_t position) const;
  [[nodiscard]] std::optional<Record> StateScalar(std::size_t position) const;
  [[nodiscard]] bool NextRow(char table);
  [[nodiscard]] bool HasState() const;
  [[nodiscard]] Stage After(Stage stage) const;

  Source source_;
  Form form_;
  std::uint64_t old_expiries_;  // sm::kOldExpiriesRow: the values of these rows stay as they came
  Stage stage_ = Stage::kLogScalars;
  std::size_t position_ = 0;    // within a stage of scalars or entries
  std::optional<Entry> entry_;  // the next one
  bool has_entries_ = false;
  std::unique_ptr<sm::Iterator> rows_;
  Record record_;  // stays between the rows of a table, so that they use the same memory
};

}  // namespace metasrv::backup
