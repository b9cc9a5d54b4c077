#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ctl/offline/history/commands.h"
#include "ctl/offline/history/meaning.h"
#include "ctl/offline/history/planner.h"

namespace metasrv::ctl {

// Chooses the statement whose undo `history` advises, and plans that undo first. The choice is the last listed
// statement that is neither an insert nor a compaction. Failing that, it is the only insert, or the last compaction.
//
// The adviser plans during the replay of `history`, and begins anew at each better choice. It needs a replay of its own
// only if it has missed an entry of that statement, or if the replay ends before the present.
class UndoAdviser {
 public:
  // The arguments must outlive the adviser. `names` follows the replay.
  UndoAdviser(const HistoryCommand& command, const Names& names, const Terminal& terminal);

  // Notes a listed change of the entry that OnApplied gets next.
  void AddListed(const Meaning& meaning, const std::optional<ObjectName>& object);
  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied, const StatementRef& statement);

  // Returns lines for the operator, or "". `state` is the result of the replay.
  [[nodiscard]] std::string Advise(Timeline& timeline, const restore::TempState& state);

 private:
  enum class Interest : std::uint8_t { kNone, kCompaction, kInsert, kOther };

  // Returns whether an earlier entry may have had this query id.
  [[nodiscard]] bool MarkSeen(const std::string& query_id);
  [[nodiscard]] Refusable<std::string> PlanCommand(Timeline& timeline, const restore::TempState& state);
  // Returns an object that the plan changes, although the list is not about it.
  [[nodiscard]] std::optional<ObjectName> FindOtherObject(const UndoPlan& plan) const;

  const HistoryCommand& command_;
  const Names& names_;
  const Terminal& terminal_;
  const UndoPlan::Limits limits_;
  Interest entry_interest_ = Interest::kNone;
  std::set<ObjectName> entry_objects_;
  StatementRef chosen_;
  Interest interest_ = Interest::kNone;
  std::set<ObjectName> objects_;  // those of the listed changes of `chosen_`
  std::uint64_t inserts_ = 0;
  UndoSelection selection_;
  std::optional<Planner> planner_;
  bool has_missed_query_ = false;   // An entry with the query id of `chosen_` precedes the planner.
  std::vector<bool> seen_queries_;  // by the hash of a query id; a collision only costs a second replay
};

}  // namespace metasrv::ctl
