#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/streams/line_pipeline.h"
#include "ctl/offline/tenant/records.h"
#include "ctl/offline/tenant/spill_list.h"

namespace metasrv::ctl {

// What `filter-tenant` does with the records that no tenant claims.
enum class Unmarked : std::uint8_t { kFail, kDrop, kKeep };
// What `filter-tenant` does if a kept record refers to a record that the backup lacks.
enum class Missing : std::uint8_t { kFail, kWarn };

struct TenantFilterOptions {
  std::string tenant;
  Unmarked unmarked = Unmarked::kFail;
  Missing missing = Missing::kFail;
};

// Decides which lines of a backup belong to one tenant (metactl.md §6.7). It stores the keys, and the values that
// refer to other records, in a SpillTable. Only one bit per line must stay in memory.
class TenantFilter {
 public:
  // `table` must be empty, and must outlive the filter. If the table fails, the filter's results are invalid.
  TenantFilter(TenantFilterOptions options, SpillTable& table)
      : options_(std::move(options)), tenant_(options_.tenant), table_(table) {}

  // Adds the next line that is not empty. Line numbers start at 1. Errors: the line is malformed.
  [[nodiscard]] std::expected<void, std::string> Add(ParsedLine&& parsed);

  // Returns whether the log has commands that the state has not applied. Requires: all lines have been added.
  [[nodiscard]] bool IsStateBehind() const { return last_command_ > last_applied_; }

  // Decides for every line whether it is kept. Must be called once, after the last line. `on_step` is called
  // a few times for each record.
  void Finish(std::function<void()> on_step = [] {});

  // The errors that prevent the output, in the order in which they were found.
  [[nodiscard]] const SpillList& problems() const { return problems_; }
  // Messages for the operator, which are printed whether or not there are problems.
  [[nodiscard]] const SpillList& notes() const { return notes_; }

  // The numbers of the header lines.
  [[nodiscard]] const std::vector<std::uint64_t>& headers() const { return headers_; }
  // Returns false for header lines. Requires: Finish() has found no problem.
  [[nodiscard]] bool Keeps(std::uint64_t line) const { return line < keeps_.size() && keeps_[line]; }

  [[nodiscard]] std::uint64_t log_lines() const { return log_lines_; }
  // Returns the final line with the counts. `log_lines` is the number of log lines in the operator's original input.
  [[nodiscard]] std::string Summary(std::uint64_t log_lines) const;
  // Prints the numbers of kept, dropped and unmarked keys for each first key segment, and the number of keys per
  // tenant.
  void PrintOverview(std::ostream& out, bool json);

 private:
  std::expected<void, std::string> AddState(std::uint64_t number, backup::Line line);
  void Set(std::string_view key, TenantRecord record, Mark mark, std::string_view cause);
  void ForEachRecord(const TenantRecords::Visitor& visit) const;
  void MarkByKeys();
  void PropagateMarks();
  void MarkReferencedRecords(const std::string& key, const TenantRecord& record);
  void DropOrphans();
  void MarkByDefaults();
  void MarkLink(std::string_view key, std::string_view target, TenantRecord& link);
  void CheckOwners();
  [[nodiscard]] Mark FinalMarkOf(const TenantRecord& record) const;
  void CountLines();
  void ReportUnmarked();
  void CountLine(std::uint64_t line, Mark mark);

  const TenantFilterOptions options_;
  const Tenant tenant_;
  SpillTable& table_;
  TenantRecords records_{table_};
  SpillList expiries_{table_, SpillKeySpace::kExpiries};  // the key of each expiry record, by line number
  SpillList marked_{table_, SpillKeySpace::kQueue};       // a queue of marked keys that may refer to others
  std::uint64_t followed_ = 0;                            // how many keys of `marked_` have been processed
  SpillList unmarked_{table_, SpillKeySpace::kUnmarked};  // the keys that no tenant claims, by line number
  SpillList problems_{table_, SpillKeySpace::kProblems};
  SpillList notes_{table_, SpillKeySpace::kNotes};
  std::vector<bool> keeps_;  // whether each line is kept, by line number
  std::vector<std::uint64_t> headers_;
  std::function<void()> on_step_;
  std::string duplicate_;
  bool has_other_tenants_ = false;
  std::optional<LogId> last_command_;
  std::optional<LogId> last_applied_;
  std::uint64_t total_ = 0;
  std::uint64_t log_lines_ = 0;
  std::uint64_t kept_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace metasrv::ctl
