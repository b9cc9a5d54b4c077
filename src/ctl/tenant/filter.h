#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "backup/file/format/parse.h"
#include "ctl/tenant/records.h"
#include "ctl/tenant/spill_list.h"

namespace metasrv::ctl {

// What becomes of records that no tenant claims, and of a kept record that names one which is not there.
enum class Unmarked : std::uint8_t { kFail, kDrop, kKeep };
enum class Missing : std::uint8_t { kFail, kWarn };

struct TenantFilterOptions {
  std::string tenant;
  Unmarked unmarked = Unmarked::kFail;
  Missing missing = Missing::kFail;
};

// Decides which lines of a backup belong to one tenant (metactl.md §4.15). Keeps keys and what values say about
// other records in a SpillTable, and one bit for each line in memory.
class TenantFilter {
 public:
  // `table` is empty, and outlives this. After its failure the results mean nothing.
  TenantFilter(TenantFilterOptions options, SpillTable& table)
      : options_(std::move(options)), tenant_(options_.tenant), table_(table) {}

  // Takes the next line; numbers begin with 1. Errors: the line is wrong.
  [[nodiscard]] std::expected<void, std::string> Add(std::uint64_t number, std::string_view line);

  // Whether the log has commands that the state lines lack. Requires: the last line was taken.
  [[nodiscard]] bool IsStateBehind() const { return last_command_ > last_applied_; }

  // Marks everything. Called once, after the last line.
  void Finish();

  // What is wrong, the first problem first; empty: nothing.
  [[nodiscard]] const SpillList& problems() const { return problems_; }
  // For people, whatever the outcome.
  [[nodiscard]] const SpillList& notes() const { return notes_; }

  [[nodiscard]] const std::vector<std::string>& headers() const { return headers_; }
  // Requires: Finish, and that there is no problem. A header is not among them.
  [[nodiscard]] bool Keeps(std::uint64_t line) const { return line < keeps_.size() && keeps_[line]; }

  [[nodiscard]] std::uint64_t log_lines() const { return log_lines_; }
  // `log_lines`: of the operator's input.
  [[nodiscard]] std::string Summary(std::uint64_t log_lines) const;
  // How many keys of each first segment were kept, dropped and left over, and how many each tenant has.
  void PrintOverview(std::ostream& out);

 private:
  std::expected<void, std::string> AddState(std::uint64_t number, backup::Line line);
  void Set(std::string_view key, TenantRecord record, Mark mark, std::string_view cause);
  void MarkByKeys();
  void Spread();
  void Follow(const std::string& key, const TenantRecord& record);
  void DropOrphans();
  void MarkByDefaults();
  void CountLines();
  void JudgeRest();
  void CountLine(std::uint64_t line, Mark mark);

  const TenantFilterOptions options_;
  const Tenant tenant_;
  backup::LineParser parser_;
  SpillTable& table_;
  TenantRecords records_{table_};
  SpillList expiries_{table_, Shelf::kExpiries};  // their keys, by line
  SpillList marked_{table_, Shelf::kQueue};       // keys that may name others
  std::uint64_t followed_ = 0;                    // of `marked_`
  SpillList unmarked_{table_, Shelf::kUnmarked};  // by line
  SpillList problems_{table_, Shelf::kProblems};
  SpillList notes_{table_, Shelf::kNotes};
  std::vector<bool> keeps_;  // by line
  std::vector<std::string> headers_;
  std::string duplicate_;
  std::optional<LogId> last_command_;
  std::optional<LogId> last_applied_;
  std::uint64_t total_ = 0;
  std::uint64_t log_lines_ = 0;
  std::uint64_t kept_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace metasrv::ctl
