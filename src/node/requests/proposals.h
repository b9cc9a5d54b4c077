#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "node/driver/raft_driver.h"
#include "node/outcome.h"
#include "node/requests/waiting.h"

namespace metasrv::node {

// One write that this leader is to replicate.
struct LocalWrite {
  pb::Command command;
  Instant deadline;  // FORWARD_UNKNOWN then
  OutcomeDone done;
};

// Writes that were proposed here and wait for their entry to be applied. They go on waiting when the
// leadership ends, because the next leader's log decides them (decision 0030). A write is answered FORWARD_UNKNOWN only
// at its deadline, when a snapshot covers it, when the node stops, or when a stalled disk holds back its result.
class Proposals {
 public:
  // `is_apply_stalled`: see FitnessMonitor::IsApplyStalled.
  Proposals(Context& context, RaftDriver& driver, std::function<bool()> is_apply_stalled);

  // Stamps the commands with the log time and proposes them as one batch. Requires: driver.leads() when it was asked
  // for.
  void Propose(std::vector<LocalWrite> writes);
  // See Node::RaiseSeq.
  void RaiseSeq(Seq used, OutcomeDone done);

  void OnProposed(const Proposed& proposed);
  [[nodiscard]] bool IsAwaited(const LogId& entry) const { return waiting_.contains({entry.index, entry.term}); }
  // The reply is taken when somebody waits for it.
  void OnApplied(sm::Applied& applied);
  // The state was replaced: the results of what it contains can no longer be told.
  void OnInstalled(const LogId& last);
  // Entries may have been committed.
  void OnQuiet();
  void Stop();

 private:
  struct Waiter {
    Instant since;
    CommitWaits::Reading waits;  // at that time
    Instant deadline;
    OutcomeDone done;
    bool has_request_id = false;
    Term term{};  // of its entry
  };
  using Place = std::pair<LogIndex, Term>;  // two terms may have proposed at one index
  static Place LastAt(LogIndex index) { return {index, Term(UINT64_MAX)}; }

  [[nodiscard]] std::string Serialize(pb::Command& command);
  [[nodiscard]] Outcome OutcomeOf(sm::Applied& applied) const;
  // Traces the cause, and returns it.
  [[nodiscard]] std::optional<CommitDelay> ReportIfSlow(const Waiter& waiter) const;
  void Expire(Waiter waiter) const;
  void GiveUpIfStalled();
  void FailEarlierTerms(Term term);

  Context& context_;
  RaftDriver& driver_;
  const std::function<bool()> is_apply_stalled_;
  Timer stall_timer_{context_.env.loop};
  Waiting<RequestId, Waiter> unplaced_;  // handed to consensus, which has not named their entries yet
  Waiting<Place, Waiter> waiting_;
  Term applied_term_;  // of the last entry that was applied or installed
};

}  // namespace metasrv::node
