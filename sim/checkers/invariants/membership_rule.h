#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "consensus/types.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kLegalSteps = {
    "memberships change by legal steps",
    "A committed membership follows the one before it by one learner more or less, by entering a joint configuration "
    "that adds or removes one voter, or by leaving it. A fork keeps a majority of the voters.",
    "Ongaro's thesis, §4.3; administration.md §2.2, §2.4"};

inline constexpr Property kLearnersStay = {"a configured learner gets no vote",
                                           "No leader promotes a node whose configuration has `learner = true`.",
                                           "docs/decisions/0014"};

inline constexpr Property kOneChange = {
    "one membership change at a time",
    "The log of a leader that has committed in its own term holds at most one membership that is not committed.",
    "Ongaro's thesis, §4.1"};

// Judges the sequence of memberships.
class MembershipRule {
 public:
  explicit MembershipRule(Verdict& verdict) : verdict_(verdict) {}

  // The entries up to `last` come from a backup or a parent, and with them this membership; they are not judged. A
  // later leader may replace them.
  void StartWith(const std::optional<LogId>& last, const Membership& membership);
  // At the operator's request this leader may make itself the only member in one step.
  void OnForced(const LeaderId& leader) { forced_ = leader; }
  [[nodiscard]] bool IsForced(const LeaderId& leader) const { return forced_ == leader; }
  // A node was asked to store `entry`.
  void OnStored(const Entry& entry);
  // A crash has taken back the only copy of the entry `id`.
  void Forget(const LogId& id) { stored_[id.index].erase(id.leader_id()); }
  // Some leader has declared entry `id`, which it has stored, committed; every entry comes here, in log order.
  void OnCommitted(const LogId& id);
  // Requires: view.role is kLeader.
  void OnLeader(const NodeView& view);

  // The committed membership, then those that may follow the committed entry `last`.
  [[nodiscard]] std::vector<Membership> Possible(const std::optional<LogId>& last) const;

 private:
  Verdict& verdict_;
  std::optional<LeaderId> forced_;
  std::optional<LogId> inherited_;  // the last entry that is not judged
  std::map<LogIndex, std::map<LeaderId, std::shared_ptr<const Membership>>> stored_;
  std::shared_ptr<const Membership> last_;
};

// Whether `next` may follow `before`.
[[nodiscard]] bool IsLegalStep(const Membership& before, const Membership& next);

}  // namespace metasrv::sim
