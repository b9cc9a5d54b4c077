#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <unordered_map>
#include <vector>

#include "ctl/offline/history/meaning.h"
#include "ctl/offline/history/report.h"
#include "ctl/offline/history/statement.h"

namespace metasrv::ctl {

// The output of `history --brief`: one line for each statement. It is printed at the end, because a statement's later
// entries and the release of its lock complete the line.
class StatementList {
 public:
  // Begins or continues the line of `statement`. If that is null, the entry gets a line of its own.
  void BeginEntry(const EntryStamp& entry, const StatementRef& statement);
  // Adds a change of that entry. `is_selected` is false if the command's filter leaves the change out.
  void Add(const KeyChange& change, const Meaning& meaning, const ChangeRow& row, bool is_selected);
  // Adds a line for a change that is no statement's: an expiry, or a request whose outcome is unknown.
  void AddAlone(const ChangeRow& row);
  // Must be called for each entry, after the calls above.
  void FollowReplacedTables(const sm::Applied& applied);

  [[nodiscard]] bool Has(const StatementRef& statement) const { return by_statement_.contains(statement.get()); }
  [[nodiscard]] std::size_t size() const { return lines_.size(); }

  // `state` is that at the end of the replay.
  void Print(const sm::Reader& state, std::ostream& out);

 private:
  struct Rows {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
  };
  struct Line {
    LogIndex index;
    WallMillis time;
    StatementRef statement = nullptr;
    Meaning meaning = {};
    bool is_selected = false;  // The filter selects the change that has given `meaning`.
    std::string subject = {};
    std::string new_name = {};  // the last name that the statement has added
    std::uint64_t keys = 0;
    bool is_view = false;
    bool adds_files = false;
    bool removes_files = false;
    std::map<std::string, Rows> tables = {};  // by key
    std::string note = {};
  };

  void AddRows(const KeyChange& change, Line& line);
  void TakeReplacedRows(const std::string& key, const meta::SeqV* record);
  [[nodiscard]] static std::vector<std::string> CellsOf(const Line& line);

  std::vector<Line> lines_;
  std::unordered_map<const Statement*, std::size_t> by_statement_;
  std::size_t current_ = 0;
  // The lines of the tables that have lost their name without a write of their record, by the key of that record.
  std::multimap<std::string, std::size_t> replaced_;
};

}  // namespace metasrv::ctl
