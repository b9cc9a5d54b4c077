#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>

#include "common/ids.h"
#include "common/time.h"
#include "io/sim/sim_executor.h"
#include "net/status.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kNoCallFails = {
    "Databend notices no ordinary event",
    "No call of a client with Databend's rules fails during a graceful restart, a leadership transfer, a change of the "
    "members or a stall of one disk.",
    "sim/simulator.md, Ordinary events"};
inline constexpr Property kResentOnce = {
    "an ordinary event repeats no write",
    "A write that Databend's client resends without a request id enters the log once.",
    "sim/simulator.md, Ordinary events"};
inline constexpr Property kResentOnlyAfterTimeout = {
    "no answer makes a write count twice",
    "Under any fault, a write of Databend's client enters the log twice only after that client's own timeout.",
    "grpc-api.md §1.5"};
inline constexpr Property kCacheBecomesReady = {
    "every cache becomes ready", "Databend's cache finds the leader and gets its initial flush within ten seconds.",
    "sim/simulator.md, Ordinary events"};
inline constexpr Property kStallDelaysNothing = {
    "one stalled disk delays no client",
    "No write, read or watch event waits for more than a second while the disk of one node stalls.",
    "Ongaro's thesis, §10.2.1"};

// Checks that Databend's clients notice no failure or long delay in a run that has only ordinary events: graceful
// restarts, leadership transfers, membership changes and disk stalls. All times are by the simulated world's clock.
class OrdinaryCheck {
 public:
  static constexpr Duration kStallDelayMax = Duration::Seconds(1);
  static constexpr Duration kCacheWaitMax = Duration::Seconds(10);

  explicit OrdinaryCheck(Verdict& verdict) : verdict_(verdict) {}

  // Databend's client has used up its retries, and `call` fails with `status`.
  void OnCallFailed(const std::string& call, const net::Status& status);
  // The client has resent `write`, and its attempts have produced `entries` log entries.
  void OnResent(const std::string& write, std::size_t entries);
  void OnCacheNotReady(const std::string& cache, Instant since, Instant now);

  void OnStall(NodeId node, Instant begin, Instant end) { stalls_[begin] = {node, end}; }
  // A client has waited for `what` from `since` until `now`. Fails the run if too much of that time fell into a disk
  // stall.
  void OnWaited(const std::string& what, Instant since, Instant now);
  // Records that some node has applied the entries before `end` by `now`.
  void OnApplied(LogIndex end, Instant now) { applied_at_.emplace(end, now); }
  // The client of `watch` has received a change that the entry `index` made. The time of `slow_jobs` does not count,
  // because a bulk entry reaches a watch in many jobs, and any of them may be slow without a stall.
  void OnWatchEvent(const std::string& watch, LogIndex index, Instant now,
                    std::span<const io::SimExecutor::SlowJob> slow_jobs = {});

 private:
  struct Stall {
    NodeId node;
    Instant end;
  };

  Verdict& verdict_;
  std::map<Instant, Stall> stalls_;         // By the time at which each stall begins.
  std::map<LogIndex, Instant> applied_at_;  // When each end index was first applied on any node.
};

}  // namespace metasrv::sim
