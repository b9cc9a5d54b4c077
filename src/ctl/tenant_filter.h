#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "backup/parse.h"
#include "ctl/command_line.h"
#include "ctl/tenant_records.h"

namespace metasrv::ctl {

struct TenantFilterOptions {
  std::string tenant;
  Unmarked unmarked = Unmarked::kFail;
  Missing missing = Missing::kFail;
};

// Decides which lines of a backup belong to one tenant (metactl.md §4.15). Keeps keys and what values say about
// other records, not the values.
class TenantFilter {
 public:
  explicit TenantFilter(TenantFilterOptions options) : options_(std::move(options)), tenant_(options_.tenant) {}

  // Takes the next line; numbers begin with 1. Errors: the line is wrong.
  [[nodiscard]] std::expected<void, std::string> Add(std::uint64_t number, std::string_view line);

  // Whether the log has commands that the state lines lack. Requires: the last line was taken.
  [[nodiscard]] bool IsStateBehind() const { return last_command_ > last_applied_; }

  // Marks everything. Called once, after the last line.
  void Finish();

  // What is wrong, the first problem first; empty: nothing.
  [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }
  // For people, whatever the outcome.
  [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

  [[nodiscard]] const std::vector<std::string>& headers() const { return headers_; }
  // Requires: Finish, and that there is no problem. A header is not among them.
  [[nodiscard]] bool Keeps(std::uint64_t line) const { return line < keeps_.size() && keeps_[line]; }

  [[nodiscard]] std::string Summary() const;
  // How many keys of each first segment were kept, dropped and left over, and how many each tenant has.
  void PrintOverview(std::ostream& out) const;

 private:
  using Records = TenantRecords::Map;

  std::expected<void, std::string> AddState(std::uint64_t number, backup::Line line);
  void Set(Records::iterator record, Mark mark, std::string_view cause);
  void MarkByKeys();
  void Spread();
  void Follow(Records::iterator record);
  void DropOrphans();
  void JudgeRest();
  void CountLine(std::uint64_t line, Mark mark);

  const TenantFilterOptions options_;
  const Tenant tenant_;
  backup::LineParser parser_;
  TenantRecords records_;
  std::map<std::string, std::vector<std::uint64_t>> lone_expiries_;  // key -> lines, for keys without a record
  std::deque<Records::iterator> marked_;                             // that were not followed yet
  std::vector<bool> keeps_;                                          // by line
  std::vector<std::string> headers_;
  std::vector<std::string> problems_;
  std::vector<std::string> notes_;
  std::string duplicate_;
  std::optional<LogId> last_command_;
  std::optional<LogId> last_applied_;
  std::uint64_t total_ = 0;
  std::uint64_t log_lines_ = 0;
  std::uint64_t kept_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace metasrv::ctl
