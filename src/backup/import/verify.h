#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "backup/import/import.h"
#include "backup/import/pairing.h"
#include "backup/import/summary.h"

namespace metasrv::backup {

// Something in a backup that can be stored as it is, but that a healthy node does not usually write.
struct Anomaly {
  std::uint64_t line = 0;  // 1-based; 0 when it is about several lines
  std::string text;
};

// What a backup holds, as far as one pass over its lines tells.
struct VerifyReport {
  ImportReport import;
  std::optional<NodeId> node_id;
  std::optional<Vote> vote;
  std::optional<LogId> committed;
  std::optional<LogId> purged;
  std::optional<LogId> first_entry;
  std::optional<LogId> last_entry;
  std::uint64_t entries = 0;  // that were not purged
  std::uint64_t last_seq = 0;
  Membership membership;  // the state's
  std::optional<LogId> membership_id;
  std::map<NodeId, meta::Node> nodes;
  std::vector<std::string> features;
  std::uint64_t expiries = 0;
  std::uint64_t records = 0;
  // Signs that data is missing or wrong, for which a backup is refused: the first kFindingsMax, with the likely cause
  // of the others first.
  std::vector<Anomaly> findings;
  std::uint64_t findings_total = 0;
  std::vector<Anomaly> warnings;  // the first kFindingsMax anomalies that lose nothing
};

inline constexpr std::size_t kFindingsMax = 20;

// Checks a backup: everything that an Importer checks, and what lines say about each other: sequence numbers, expiry
// index, order, membership, and how log and state fit together.
class Verifier {
 public:
  // Imports nothing, and keeps eight bytes for each row.
  Verifier() : importer_(keys_, &look_) {}
  // Imports the backup into `sink`, which must outlive this object.
  explicit Verifier(ImportSink& sink) : importer_(sink, &look_) {}
  Verifier(const Verifier&) = delete;
  Verifier& operator=(const Verifier&) = delete;

  // Takes the next line, without "\n". Errors: those of Importer::Add; the backup can not be imported.
  [[nodiscard]] std::expected<void, ImportError> Add(std::string_view line) { return importer_.Add(line); }
  // The same for a line that the caller has parsed.
  [[nodiscard]] std::expected<void, ImportError> Add(std::expected<Line, ParseError>&& line) {
    return importer_.Add(std::move(line));
  }
  // The same for a part of a binary backup.
  [[nodiscard]] std::expected<void, ImportError> AddItem(Item&& item) { return importer_.AddItem(std::move(item)); }

  // Called once, last. The arguments and errors are those of Importer::Finish.
  [[nodiscard]] std::expected<VerifyReport, ImportError> Finish(const std::optional<NewCluster>& new_cluster = {},
                                                                SeqPlan seqs = {});

  [[nodiscard]] const Summary& summary() const { return look_.summary(); }

 private:
  // Takes an import's place, and keeps only the hashes of the rows' keys, so that it finds a repeated key.
  class KeyHashes final : public ImportSink {
   public:
    std::expected<void, std::string> WriteLog(io::LogBatch) override { return {}; }
    std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
    std::expected<void, std::string> WriteSorted(const sm::RowBatch&) override { return {}; }
    bool HasRow(std::string_view key) const override;

   private:
    // A backup in the usual order asks for no row, so hashes move into the larger set only on demand.
    mutable std::deque<std::uint64_t> recent_;
    mutable std::unordered_set<std::uint64_t> indexed_;
  };

  // What is remembered of the lines.
  class Look final : public LineObserver {
   public:
    void See(std::uint64_t number, const Record& record) override;
    void SeeEnd() override { summary_.SeeEnd(); }
    [[nodiscard]] VerifyReport Take(ImportReport import);
    [[nodiscard]] const Summary& summary() const { return summary_; }

   private:
    void See(std::uint64_t number, const ExpireLine& line);
    void See(std::uint64_t number, const KvLine& line);
    void See(const EntryLine& line);
    void SeePurged(const LogId& id);

    void CheckSequences();
    void CheckExpiries();
    void CheckMembership();
    void CheckLog();
    void CheckInLog(const char* what, const LogId& id);
    void Find(std::uint64_t line, std::string text);
    void Warn(std::uint64_t line, std::string text);
    // The id of the entry at this index, when the log has or had it.
    [[nodiscard]] std::optional<LogId> EntryAt(LogIndex index) const;

    VerifyReport report_;
    std::optional<LogId> applied_;     // as the backup says, whereas an import may go on to apply the log
    std::map<LogIndex, LogId> terms_;  // the first entry of each leader, by its index
    Summary summary_;
    Pairing pairing_;
    std::optional<Expiry> last_expiry_;
    std::optional<std::string> last_key_;
    std::uint64_t greatest_seq_ = 0;
    std::uint64_t greatest_seq_line_ = 0;
  };

  KeyHashes keys_;
  Look look_;
  Importer importer_;
};

}  // namespace metasrv::backup
