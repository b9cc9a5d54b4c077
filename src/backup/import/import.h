#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/format/binary.h"
#include "backup/format/parse.h"
#include "backup/format/record.h"
#include "backup/import/recluster.h"
#include "io/log_store.h"
#include "sm/state_hash.h"
#include "sm/store.h"

namespace metasrv::backup {

// What a state amounts to.
struct StateTotals {
  std::uint64_t last_seq = 0;
  std::uint64_t hash = 0;
  sm::RowCounts counts;
};

// Where an import goes: an empty log store and an empty state. Errors are texts for the operator and end the import.
class ImportSink {
 public:
  virtual ~ImportSink() = default;
  // The next change of the log, in order. Entries come in batches of bounded size.
  [[nodiscard]] virtual std::expected<void, std::string> WriteLog(io::LogBatch batch) = 0;
  // More rows of the state (sm/layout.h), in bounded batches; no row twice, except for scalars after ApplyLog.
  [[nodiscard]] virtual std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) = 0;
  // The records and expiry entries of a binary backup, which all precede the first WriteState. Each table ascends. A
  // sink overrides this if it can store such rows faster than others.
  [[nodiscard]] virtual std::expected<void, std::string> WriteSorted(const sm::RowBatch& batch) {
    return WriteState({batch.rows.begin(), batch.rows.end()});
  }
  // Whether an earlier WriteState brought this row. Only asked for documents whose records are not in order.
  [[nodiscard]] virtual bool HasRow(std::string_view key) const = 0;
  // Applies the entries [begin, end) of the log to the records, not to members and nodes. Only asked for a restore of
  // a backup whose state is behind its log.
  [[nodiscard]] virtual std::expected<StateTotals, std::string> ApplyLog(LogIndex /*begin*/, LogIndex /*end*/) {
    return std::unexpected("the state of the backup is behind its log, and this target cannot apply entries");
  }
};

// Sees every line that could be read, before the import judges it.
class LineObserver {
 public:
  virtual ~LineObserver() = default;
  virtual void See(std::uint64_t number, const Record& record) = 0;
  // The end marker of a binary backup has shown that no line is missing.
  virtual void SeeEnd() = 0;
};

// Why an import stopped.
struct ImportError {
  std::uint64_t line = 0;  // 1-based; 0 when no line is to blame
  std::size_t column = 0;  // 1-based byte position in it; that of its entry when the whole entry is to blame
  std::string reason;
  bool is_unknown = false;  // json::ParseError::is_unknown: the backup is not faulty, but too new
};

// "<reason> (line 3, column 17)"; only the reason when no line is to blame.
[[nodiscard]] std::string ToString(const ImportError& error);

// What the operator is told (export-format.md §11.6).
struct ImportReport {
  std::string version;  // of the document
  std::uint64_t record_count = 0;
  std::optional<LogId> max_log_id;  // greatest of the imported entries
  std::optional<LogId> last_applied;
  std::optional<LogId> last_command;  // of the imported entries
  std::uint64_t state_hash = 0;       // sm/state_hash.h
  std::uint64_t last_seq = 0;
  bool is_seq_raise_due = false;  // SeqPlan::is_raised
  ClusterId cluster;              // the new cluster, if the import makes one
  bool has_new_address = false;   // a member of the new cluster is at an address that the backup does not list
  std::string lost;  // what neither the state nor the log has, so that no node starts on them; empty: nothing
  bool may_be_incomplete = false;  // nothing of the log was purged or committed, so that it may begin anywhere (§11.4)

  // Whether the backup may take the place of data.
  [[nodiscard]] bool IsUsable() const { return lost.empty() || may_be_incomplete; }
};

// How the imported data gets past the seqs that the original has issued since the backup (export-format.md §12.3).
struct SeqPlan {
  std::uint64_t bump = 0;  // added at once, after all entries of the backup; requires a new cluster
  bool is_raised = true;   // by the leader, before the first write (sm/seq_raise.h)
  std::uint64_t used = 0;  // the raise also passes this seq, which the source has recorded after the restored point
};

// Reads a document line by line into a sink, by the rules of export-format.md §11.2-§11.5, in bounded memory. Records
// may come in any order; one that comes twice is an error. After an error the sink holds a part of the document and
// should be thrown away.
class Importer {
 public:
  // Both must outlive the importer.
  explicit Importer(ImportSink& sink, LineObserver* observer = nullptr) : sink_(sink), observer_(observer) {}

  // Takes the next line, without "\n".
  [[nodiscard]] std::expected<void, ImportError> Add(std::string_view line) { return Add(parser_.Parse(line)); }
  // The same for a line that the caller has parsed.
  [[nodiscard]] std::expected<void, ImportError> Add(std::expected<Line, ParseError>&& line);

  // The same for a part of a binary backup. Each of its rows counts as a line.
  [[nodiscard]] std::expected<void, ImportError> AddItem(Item&& item);

  // Takes the next record, which no text stands for. The first one is the header.
  [[nodiscard]] std::expected<void, ImportError> Add(Record record);

  // Hands over the rest and the scalars; with `new_cluster` rewrites the cluster first (§12.2). Called once, last.
  [[nodiscard]] std::expected<ImportReport, ImportError> Finish(const std::optional<NewCluster>& new_cluster = {},
                                                                SeqPlan seqs = {});

 private:
  using Status = std::expected<void, std::string>;

  // The scalars of the state and its node table, which are written last because the last line wins.
  struct StateScalars {
    std::uint64_t last_seq = 0;
    std::uint64_t old_expiries = 0;  // sm::kOldExpiriesRow
    std::optional<LogId> last_applied;
    pb::StoredMembership membership;
    std::map<NodeId, meta::Node> nodes;
    std::vector<std::string> features;
  };

  // Of the imported log, as far as it goes.
  struct LogEnds {
    std::optional<LogId> last;  // last entry that was not purged
    std::optional<LogId> purged;
    std::vector<LogId> leaders;  // of the entries since the log was last empty, the first one of each leader

    void Append(const LogId& id);
    // The entry after `index`, or the first one. Requires: there is one.
    [[nodiscard]] LogId After(LogIndex index) const;
    // The entry before the first one; none when nothing is before it.
    [[nodiscard]] std::optional<LogId> Before() const;
  };

  [[nodiscard]] std::expected<void, ImportError> AddRows(const RowBlock& block);
  Status TakeEnd(const EndMarker& end);
  Status TakeHeader(const Line& line);
  Status Route(Line&& line);
  Status Take(Record&& record);
  Status TakeVote(const std::optional<Vote>& vote);
  Status TakeCommitted(const std::optional<LogId>& id);
  Status TakePurged(const std::optional<LogId>& id);
  Status TakeEntry(Entry entry);
  Status TakeRow(sm::Row row);

  static Status CheckIndex(const LogId& id);
  static Status CheckFollows(const LogId& before, const LogId& id);
  Status AppendEntry(Entry entry);
  Status ResetLog(const LogId& purged);
  Status PutRow(std::string key, std::string value);
  Status FlushLog(io::LogBatch batch = {});
  Status FlushRows();

  Status PutFeatures();
  Status BumpSeq(std::uint64_t bump);
  Status ApplyLog();
  Status Recluster(NewCluster new_cluster, std::uint64_t seq_bump);
  Status RecordImport(SeqPlan seqs);
  void NoteWrite(std::uint64_t time_ms);
  Status FinishState();
  Status FinishLog();

  ImportSink& sink_;
  LineObserver* observer_;
  LineParser parser_;
  std::uint64_t line_number_ = 0;
  ImportReport report_;
  pb::Import import_;
  StateScalars state_;
  LogEnds log_;
  std::optional<NodeId> node_id_;
  std::optional<Vote> vote_;
  std::optional<LogId> committed_;
  std::vector<Entry> entries_;  // not yet handed over
  std::size_t entry_bytes_ = 0;
  std::vector<sm::Row> rows_;  // not yet handed over
  std::size_t row_bytes_ = 0;
  std::map<char, std::string> greatest_row_;  // by table, of the rows that came as lines
  std::optional<RowOrder> block_order_;       // set by the first block of rows
  sm::RowsHash state_hash_;
  std::optional<sm::RowCounts> applied_counts_;  // after ApplyLog, in the place of those of `state_hash_`
};

// What lies between a state and a log whose first entry follows `before`, for the operator; empty if nothing does.
[[nodiscard]] std::string WhatIsLost(const std::optional<LogId>& before, const std::optional<LogId>& applied);

}  // namespace metasrv::backup
