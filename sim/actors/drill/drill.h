#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/client_session.h"
#include "sim/actors/tolerance.h"
#include "sim/actors/workload/api_clients.h"
#include "sim/actors/workload/simple_client.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/checkers/progress.h"
#include "sim/cluster/admin_client.h"
#include "sim/operator/operator.h"

namespace metasrv::sim {

inline constexpr Property kProceduresSucceed = {
    "a fresh cluster obeys its operator",
    "On a cluster that has had no fault, each procedure of the manual succeeds at the first try.",
    "docs/OPERATIONS.md"};

inline constexpr Duration kStepTimeout = Duration::Seconds(5);  // for a response or an election
// For a start, a repair or a persistent finding.
inline constexpr Duration kRecoveryTimeout = Duration::Seconds(30);
inline constexpr Duration kPollRound = Duration::Seconds(3);      // long enough for all members to poll each other
inline constexpr Duration kPollInterval = Duration::Millis(200);  // between the operator's repeated requests

// Adds a put to the transaction `command`.
[[nodiscard]] pb::Command PutWithTtl(const std::string& key, Duration ttl, pb::Command command = {});

// Performs the procedures of the operations manual on the simulated cluster, and waits for their effects. Experiment
// decides what a missed expectation means. In a scenario (a run on a fresh cluster without faults) it fails the run.
// After faults it only ends the procedure.
class Drill {
 public:
  // Runs the world until `is_done` holds. Returns false if the run is over, or if `timeout` passes first; `complaint`
  // describes that failure.
  using Await =
      std::function<bool(const std::function<bool()>& is_done, Duration timeout, const std::string& complaint)>;
  // Runs the world until `goal` is reached, which is mandatory even after faults. Returns false if the run is over.
  using RunUntilGoal = std::function<bool(const Goal& goal)>;

  // Everything borrowed outlives the drill.
  Drill(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers, Operator& operator_in_charge,
        const Tolerance& tolerance, Probes& probes, Await await, RunUntilGoal run_until_goal);

  // Draws one procedure, performs it, and repairs the machines that it has impaired. `survivors` are the machines that
  // must serve after the faults. Requires: they have a leader and agree on the log.
  void RunProcedure(std::vector<NodeId> survivors);

  // A scenario draws these two procedures like any other. After faults, each runs with its own probability, provided
  // that all nodes have survived.
  void MaybeDisturbFollower(NodeSet survivors) {
    MaybePerform(std::move(survivors), 700'000, 1, &Drill::CutFromLeader);
  }
  void MaybeCheckAutomation(NodeSet survivors) {
    MaybePerform(std::move(survivors), 250'000, 2, &Drill::CheckAutomation);
  }

  // These two compare what the survivors report with what the simulator knows.
  // Requires: the run is a scenario, and the precondition of RunProcedure holds.
  void InspectLogSizes(const std::vector<NodeId>& survivors, Verdict& verdict);
  void Inspect(std::vector<NodeId> survivors, Verdict& verdict);

  // Waits until all nodes are healthy voters, draws one ordinary event, and completes it.
  void RunOrdinaryEvent(OrdinaryCheck& check);

 private:
  // Holds nullopt until a request is answered, and then whether it has succeeded.
  using RequestOutcome = std::shared_ptr<const std::optional<bool>>;

  // procedures.cc
  void DrawProcedure();
  // Runs `perform` with the probability `ppm`, if all nodes serve and at least `followers` of them vote.
  void MaybePerform(NodeSet survivors, std::uint32_t ppm, std::size_t followers, void (Drill::*perform)());
  // A procedure calls this if its own precondition does not hold.
  void Skip() { is_skipped_ = true; }

  // drill.cc
  [[nodiscard]] bool IsServing() const;
  void Repair();
  // The functions below return false or nullopt if the procedure must end.
  bool Expect(bool holds, const std::string& complaint);
  std::optional<AdminReply> Ask(NodeId machine, const std::string& target);
  std::optional<std::string> Get(NodeId machine, const std::string& target, int status = 200);
  // Either requests `target` from `machine`, or presses `button` for `subject` on the cluster page of a random
  // survivor.
  bool SendControlRequest(NodeId machine, NodeId subject, const std::string& target, const std::string& button);
  // Repeats the request until `passes` accepts its reply.
  bool Poll(NodeId machine, const std::string& target, const std::function<bool(const AdminReply&)>& passes,
            Duration timeout);
  bool PollUntilOk(NodeId machine, const std::string& target, Duration timeout);
  bool AwaitLeader(Duration timeout, const std::string& complaint);
  // Waits until all `machines` are ready. Also fails if `is_wrong` holds at any time until then.
  bool AwaitReady(const std::vector<NodeId>& machines, const std::string& complaint,
                  const std::function<bool()>& is_wrong = {});
  void Transfer();
  void TransferTo(NodeId target);
  void TransferBesideWrongAddress();
  void TakeSnapshot();
  void TakeBackup();
  void FreeDiskSpace();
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
  void CheckAutomation();
  bool KeepsRunningMember(NodeId member);
  bool ExpectWrites(Duration span, const std::string& when);

  // inspection.cc
  void InspectPage(NodeId machine, const std::string& target, Verdict& verdict);
  void InspectLogFiles(NodeId machine, Verdict& verdict);
  void InspectTop(NodeId machine, Verdict& verdict);
  std::pair<net::CallEnd, std::vector<std::string>> CallUntilEnd(ApiClients& client, NodeId machine,
                                                                 const ApiCall& call);
  // Returns the messages of the response, or none if the call has failed.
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
  [[nodiscard]] RequestOutcome BeginRead(NodeId machine);
  [[nodiscard]] Duration TimeUntil(const std::function<bool()>& is_done);
  [[nodiscard]] Duration TimeOf(const RequestOutcome& request);
  // Expects that the shortest of a few measurements by `time` is within `limit`.
  bool ExpectWithin(Duration limit, const std::function<Duration()>& time, const std::string& what);

  // clocks.cc
  void SetClockAhead();
  void LetClockCreep();
  void RestartWithSlowClock();
  // Expects that a read at `machine` finds `key`.
  bool ExpectRecord(NodeId machine, const std::string& key, const std::string& when);

  // degradation.cc
  void SlowLeaderDisk();
  void HangLeaderDisk();
  void HangDisksWithoutSuccessor();
  void DivergeFollowerState();
  void FetchOverNarrowLink();
  void AlmostFillLeaderDisk();
  void AlmostFillAllDisks();
  void FillFollowerDisk();
  void FailOverOnSlowDisks();
  void FailOverWithoutDns();
  void CutLink();
  void CutFromLeader();
  void CorruptDirectory();
  // Sends `command`, by default an empty transaction, and does not wait for the response.
  [[nodiscard]] RequestOutcome BeginWrite(NodeId machine, pb::Command command = {});
  // Sends `command` and waits. Returns whether the node has acknowledged the write.
  bool Write(NodeId machine, pb::Command command = {});
  // Opens a watch at `machine`, runs `cut_off`, and expects that the node then ends the watch.
  bool ExpectEndOfWatch(NodeId machine, const std::function<bool()>& cut_off);
  bool DeleteAllRecords(NodeId machine);
  bool Pause(Duration span);
  bool AwaitFinding(NodeId machine, const char* code, NodeId subject, Duration timeout = kStepTimeout);
  // Waits until the cluster overview has no finding about a current problem.
  void AwaitHealth(NodeId machine);

  // paused_clients.cc
  void PauseClientsOnFullDisks();

  // restarts.cc
  void StopLeader();
  void StopAll();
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
  void SendInvalidRequests();
  bool OverfillQueue(NodeId machine, const pb::ForwardRequest& request, std::uint64_t limit);
  bool AwaitRefusal(NodeId leader, const pb::ForwardRequest& request, const std::string& reason);
  bool Remove(NodeId leader, NodeId node);
  bool AwaitRemovalNoticed(NodeId leader, NodeId node);

  [[nodiscard]] std::string IdOf(NodeId machine) const;
  // Returns whether every node is a survivor, and no copy of a directory has been made.
  [[nodiscard]] bool HasAllNodes() const;
  [[nodiscard]] bool HasNewLeader() const { return roster_.Leader().value_or(leader_) != leader_; }
  [[nodiscard]] const Membership& MembershipAt(NodeId node) const;
  // Returns the survivors that are voters in the membership of `leader`, except `other`.
  [[nodiscard]] std::vector<NodeId> VotersExcept(NodeId leader, NodeId other) const;
  [[nodiscard]] std::vector<NodeId> Voters() const { return VotersExcept(leader_, NodeId()); }
  [[nodiscard]] std::vector<NodeId> Followers() const { return VotersExcept(leader_, leader_); }
  // Returns whether `machine` runs, and rates the free space of its disk as `level`.
  [[nodiscard]] bool HasSpaceLevel(NodeId machine, SpaceLevel level) const;
  [[nodiscard]] std::optional<NodeId> DrawFrom(const std::vector<NodeId>& nodes);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  GroundTruth& truth_ = checkers_.truth();
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  const Tolerance& tolerance_;
  std::vector<NodeId> survivors_;  // the machines that must serve during the current procedure
  NodeId leader_;                  // the leader when the current procedure began
  bool is_skipped_ = false;
  Probes& probes_;
  const Await await_;
  const RunUntilGoal run_until_goal_;
  SimpleClient client_{world_, options_, cluster_};
};

}  // namespace metasrv::sim
