#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ctl/offline/history/live_cluster.h"
#include "ctl/offline/history/refusal.h"
#include "ctl/offline/history/undo_plan.h"
#include "ctl/offline/history/undo_writes.h"

namespace metasrv::ctl {

// An undo plan that is compared with a cluster. No plan is shown, advised or applied unless it has passed this check.
class CheckedUndo {
 public:
  // These limits of one transaction are well within the default limits of a node.
  static constexpr UndoWrites::Limit kSingleTransactionLimit{20'000, std::size_t{8} << 20U};

  CheckedUndo(UndoPlan plan, LiveCluster& cluster, const Terminal& terminal)
      : plan_(std::move(plan)), cluster_(cluster), terminal_(terminal) {}
  CheckedUndo(const CheckedUndo&) = delete;
  CheckedUndo& operator=(const CheckedUndo&) = delete;
  ~CheckedUndo() = default;

  // Only reads the cluster. Must be called once, and the other members require that it has succeeded.
  [[nodiscard]] Refusable<> Check();

  [[nodiscard]] const UndoPlan& plan() const { return plan_; }
  [[nodiscard]] UndoWrites& writes() { return writes_; }
  [[nodiscard]] bool needs_steps() const { return !FitsOneTransaction(writes_.all()); }
  // Returns the keys that the entries rewrote with an unchanged value.
  [[nodiscard]] std::span<const KeyWrite> rewritten() const { return rewritten_; }
  // Adds conditions on at most `count_max` of the other records that the check has relied on.
  void AddGuards(std::size_t count_max, meta::TxnRequest& transaction) const;
  // Appends the time travel to the old rows of the plan's tables, or of the one that `only` selects.
  void AdviseOldRows(const ObjectFilter& only, Refusal& refusal) const;

 private:
  [[nodiscard]] static bool FitsOneTransaction(std::span<const KeyWrite> writes);

  [[nodiscard]] CommandResult Fetch(const std::set<std::string>& keys);
  [[nodiscard]] const meta::SeqV* Fetched(const std::string& key) const;
  [[nodiscard]] CommandResult OrderIdLists();
  [[nodiscard]] CommandResult ReadLiveKeys();
  [[nodiscard]] Refusable<> CheckFiles();
  [[nodiscard]] Refusable<> CheckCatalog();

  // `because` is a clause.
  [[nodiscard]] Refusal Refuse(std::string_view reason, const std::string& because) const;
  [[nodiscard]] Refusal RefuseDoubt(const Statement::Doubt& doubt) const;
  [[nodiscard]] Refusal RefuseConflicts() const;
  [[nodiscard]] Refusal RefuseDependents() const;
  [[nodiscard]] Refusal RefuseObstacles() const;
  void AdviseOnNames(Refusal& refusal) const;

  UndoPlan plan_;
  LiveCluster& cluster_;
  const Terminal& terminal_;
  LiveOwners owners_;
  std::vector<KeyWrite> pending_;  // in key order; `writes_` takes it over, with `owners_`
  std::vector<KeyWrite> conflicts_;
  std::vector<KeyWrite> rewritten_;
  std::set<std::string> dropped_tables_;                      // those of the plan's keys that are dropped by now
  std::map<std::string, std::optional<meta::SeqV>> fetched_;  // the live records of further keys
  UndoWrites writes_{plan_};
};

// Returns "1 key" or "2 keys".
[[nodiscard]] std::string KeyCount(std::size_t count);

}  // namespace metasrv::ctl
