#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/client_session.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/checkers/progress.h"
#include "sim/checkers/verdict.h"
#include "sim/cluster/admin_client.h"
#include "sim/cluster/operator.h"
#include "sim/workload/simple_client.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

inline constexpr Property kProceduresSucceed = {
    "a fresh cluster obeys its operator",
    "On a cluster that has had no fault, each procedure of the manual succeeds at the first try.",
    "docs/OPERATIONS.md"};

inline constexpr Duration kStepTimeout = Duration::Seconds(5);       // for an answer or an election
inline constexpr Duration kRecoveryTimeout = Duration::Seconds(30);  // for a start, a repair or a lasting finding
inline constexpr Duration kPollRound = Duration::Seconds(3);         // in which the members poll each other
inline constexpr Duration kPollInterval = Duration::Millis(200);     // of the operator

// Adds a put to the transaction `command`.
[[nodiscard]] pb::Command PutWithTtl(const std::string& key, Duration ttl, pb::Command command = {});

// Runs the procedures of the manual, and waits for their effects. The experiment decides what a missed expectation
// means: it fails a scenario, and ends only the procedure after faults.
class Drill {
 public:
  // Runs the world until `is_done` holds. False: `timeout` has ended first, which `complaint` describes, or the run is
  // over.
  using Await =
      std::function<bool(const std::function<bool()>& is_done, Duration timeout, const std::string& complaint)>;
  // Runs the world until `goal` is reached, which it must be in every run. False: the run is over.
  using Pursue = std::function<bool(const Goal& goal)>;

  // Everything borrowed outlives it.
  Drill(io::World& world, const RunOptions& options, Cluster& cluster, Operator& operator_in_charge, Probes& probes,
        Await await, Pursue pursue);

  // Draws one procedure, performs it, and repairs the machines that it has impaired. `survivors`: the machines that
  // have to serve. Requires: they have a leader and agree.
  void RunProcedure(std::vector<NodeId> survivors);

  // A scenario draws these two like any procedure. After faults each has a chance of its own, on a whole cluster.
  void PerhapsDisturbFollower(std::vector<NodeId> survivors);
  void PerhapsJudgeAutomation(std::vector<NodeId> survivors);

  // Both compare what the survivors report with what the simulator knows. They require a scenario, and the same as
  // RunProcedure.
  void InspectLogSizes(const std::vector<NodeId>& survivors, Verdict& verdict);
  void Inspect(std::vector<NodeId> survivors, Verdict& verdict);

  // Waits until all nodes are healthy voters, draws one ordinary event, and completes it.
  void RunOrdinaryEvent(OrdinaryCheck& check);

 private:
  // Whether a request has succeeded; none until it is answered.
  using Served = std::shared_ptr<const std::optional<bool>>;

  // procedures.cc
  void DrawProcedure();
  void Perhaps(std::uint32_t ppm, std::size_t followers, void (Drill::*perform)());
  // For a procedure whose own precondition fails.
  void Skip() { is_skipped_ = true; }

  // drill.cc
  [[nodiscard]] bool Serves() const;
  void Repair();
  // Each of these is false or none when the procedure is to end.
  std::optional<AdminReply> Ask(NodeId machine, const std::string& target);
  std::optional<std::string> Get(NodeId machine, const std::string& target, int status = 200);
  // Requests `target` of `machine`, or presses `button` for `subject` on the page of any survivor.
  bool Control(NodeId machine, NodeId subject, const std::string& target, const std::string& button);
  // Repeats the request until its answer passes.
  bool Poll(NodeId machine, const std::string& target, const std::function<bool(const AdminReply&)>& passes,
            Duration timeout);
  // Also fails if `is_wrong` holds at any time until then.
  bool AwaitReady(const std::vector<NodeId>& machines, const std::string& complaint,
                  const std::function<bool()>& is_wrong = {});
  void Transfer();
  void TransferTo(NodeId target);
  void TransferBesideWrongAddress();
  void TakeSnapshot();
  void TakeBackup();
  void MakeRoom();
  void SetFeature();
  void RepairBucket();
  void LoseOldestBackup();

  // ordinary_events.cc
  bool AwaitAllVoters();
  bool PauseUpTo(Duration longest);
  bool StopAndWait(NodeId machine);
  void RemoveAndAdd(NodeId machine);
  void StallDisk(NodeId machine, OrdinaryCheck& check);

  // automation.cc
  void JudgeAutomation();
  bool KeepsRunningMember(NodeId member);
  bool ExpectWrites(Duration span, const std::string& when);

  // inspection.cc
  void InspectPage(NodeId machine, const std::string& target, Verdict& verdict);
  void InspectLogFiles(NodeId machine, Verdict& verdict);
  void InspectTop(NodeId machine, Verdict& verdict);
  std::pair<net::CallEnd, std::vector<std::string>> CallUntilEnd(NodeId machine, const ApiCall& call);
  // The messages of the answer; none if the call has failed.
  std::vector<std::string> Call(NodeId machine, const ApiCall& call);
  void InspectDiagnosis(NodeId machine, Verdict& verdict);
  void InspectStatusCall(NodeId machine, Verdict& verdict);

  // timers.cc
  void AwaitScrubs();
  void AwaitTokenExpiry(NodeId machine);

  // promptness.cc
  void TimeRequests(NodeId leader);
  void ReadDuringApply(NodeId leader, NodeId machine);
  void ExpireDuringApply(NodeId leader);
  [[nodiscard]] Duration TimeWriteAfterBursts(NodeId leader);
  [[nodiscard]] Served BeginRead(NodeId machine);
  [[nodiscard]] Duration TimeUntil(const std::function<bool()>& is_done);
  [[nodiscard]] Duration TimeOf(const Served& request);
  // The best of a few tries counts.
  bool ExpectWithin(Duration limit, const std::function<Duration()>& time, const std::string& what);

  // clocks.cc
  void SetClockAhead();
  void LetClockCreep();
  void RestartWithSlowClock();
  // A read at `machine` must not miss `key`.
  bool ExpectRecord(NodeId machine, const std::string& key, const std::string& when);

  // degradation.cc
  void SlowDown();
  void HangDisk();
  void Diverge();
  void FetchOverNarrowLink();
  void FillAlmost();
  void FillAll();
  void FillFollower();
  void FailOverOnSlowDisks();
  void FailOverWithoutDns();
  void CutLink();
  void CutFromLeader();
  void CorruptDirectory();
  // By default an empty transaction.
  [[nodiscard]] Served BeginWrite(NodeId machine, pb::Command command = {});
  // Whether the node has acknowledged it.
  bool Write(NodeId machine, pb::Command command = {});
  bool DeleteAllRecords(NodeId machine);
  bool Pause(Duration span);
  bool AwaitFinding(NodeId machine, const char* code, NodeId subject, Duration timeout = kStepTimeout);
  // Waits until no finding describes the present.
  void AwaitHealth(NodeId machine);

  // restarts.cc
  void StopLeader();
  bool Restart(NodeId machine);
  bool RollingRestart(const std::function<void(NodeId machine)>& reconfigure);
  void ChangeConfiguration();
  void PromoteLearner();
  void MoveAll();
  void SwapAddresses();
  void Wipe();

  // quorum.cc
  void LoseQuorum();
  bool AwaitRefusedRead(NodeId machine);
  bool StartWithoutQuorum(NodeId machine, const NodeSet& down);
  void StopTogether(const NodeSet& voters);

  // members.cc
  void RemoveDead();
  void RemoveAndJoin();
  void ForceSingleVoter();
  void ForceLaggingVoter();
  void MakeMistakes();
  bool OverfillQueue(NodeId machine, const pb::ForwardRequest& request, std::uint64_t limit);
  bool AwaitRefusal(NodeId leader, const pb::ForwardRequest& request, const std::string& reason);
  bool Remove(NodeId leader, NodeId node);
  bool AwaitFarewell(NodeId leader, NodeId node);

  [[nodiscard]] std::string IdOf(NodeId machine) const;
  // Every node survives, and has no other machine.
  [[nodiscard]] bool IsWhole() const;
  [[nodiscard]] const Membership& MembershipAt(NodeId node) const;
  // The survivors that vote, without `other`.
  [[nodiscard]] std::vector<NodeId> VotersBeside(NodeId leader, NodeId other) const;
  [[nodiscard]] std::optional<NodeId> DrawFrom(const std::vector<NodeId>& nodes);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  std::vector<NodeId> survivors_;  // during a procedure
  NodeId leader_;                  // at its beginning
  bool is_skipped_ = false;
  Probes& probes_;
  const Await await_;
  const Pursue pursue_;
  SimpleClient client_{world_, options_, cluster_};
};

}  // namespace metasrv::sim
