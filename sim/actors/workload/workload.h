#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/actors/workload/api_clients.h"
#include "sim/actors/workload/backups.h"
#include "sim/actors/workload/command_maker.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/error_check.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/checkers/truth/oracle.h"
#include "sim/cluster/cluster.h"
#include "sim/operator/roster.h"

namespace metasrv::sim {

struct ApiWriteEnd;

// Closed-loop clients: each asks one thing at a time, of any node, and gives up after a while. A write that it named is
// then tried again under that name, of any node, however the attempt before ended or will end; anything else never is.
// What becomes of a request is still judged when it is answered later.
class Workload {
 public:
  // Everything borrowed outlives the workload. `ordinary` is null unless the run has only ordinary events.
  Workload(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers, const Roster& roster,
           Verdict& verdict, Probes& probes, OrdinaryCheck* ordinary);

  void Start();
  // No client asks anything more.
  void Stop() { stopped_ = true; }
  // For a while clients ask nothing but short reads, one after the other: of `node`, or of any.
  void OnlyRead(std::optional<NodeId> node, Duration span) { lull_ = {node, world_.now() + span}; }

  // One request outside of the clients' loop, for the liveness check. `done` runs when it was served; not when it
  // failed.
  void WriteOnce(NodeId node, std::function<void()> done);
  void TransactOnce(NodeId node, const meta::TxnOp& operation, std::function<void()> done);
  void ReadOnce(NodeId node, const ReadPlan& plan, std::function<void()> done);

  // One call that the oracle checks. `served`: the call has succeeded, and its answer could be checked.
  using Ended = std::function<void(const net::CallEnd& end, bool served)>;
  // The token of a call that begins now.
  Oracle::Token Begin(bool write);
  void SendWrite(const ApiRoute& route, const pb::Command& command, Oracle::Token token, Ended done);
  void SendRead(const ApiRoute& route, const ReadPlan& plan, Oracle::Token token, Ended done);

  // Describes the oldest call that has not ended. Returns an empty string if there is none.
  [[nodiscard]] std::string FindUnanswered() const;
  // Returns the oracle of the main history.
  [[nodiscard]] const Oracle& oracle() const { return histories_.main().oracle; }

 private:
  // A write that may be tried again.
  struct Named {
    pb::Command command;
    Oracle::Token first = 0;
    Oracle::Token last = 0;  // whose token the command carries
    NodeId node;             // who was asked last
    std::uint64_t attempts_left = 0;
  };
  struct Client {
    std::uint64_t operations = 0;
    std::uint64_t turn = 0;  // of the request it waits for
    bool waiting = false;
    std::optional<Named> named;  // what it is not done with
  };
  struct Lull {
    std::optional<NodeId> node;
    Instant until;
  };

  // As an operator does, who tries until it is done.
  void SwitchOn(const std::string& feature);
  // Switches cascades off for a quarter of each period, in which existing owners still take their targets along.
  void SwitchCascadesOffLater();
  void Think(std::size_t client);
  void Ask(std::size_t client);
  [[nodiscard]] bool InLull() const { return world_.now() < lull_.until; }
  [[nodiscard]] std::optional<NodeId> PickNode(Prng& prng);
  void EndTurn(std::size_t client, std::uint64_t turn, bool served);
  void Write(Client& client, NodeId node, Prng& prng, std::function<void(bool)> done);
  void WriteAgain(Client& client, NodeId node, std::function<void(bool)> done);
  // How long the client waits for the answer to what it asks now.
  [[nodiscard]] Duration Patience(const Client& client, Prng& prng) const;
  void SendWrite(NodeId node, const pb::Command& command, Oracle::Token token, std::function<void(bool)> done);
  [[nodiscard]] pb::Command MakeWrite(Prng& prng, Oracle::Token token, NodeId node);
  void SendRead(NodeId node, const ReadPlan& plan, std::function<void(bool)> done);
  // To the client port or, in a share of the calls that allow it, to the raft port. The client may be impatient.
  [[nodiscard]] ApiRoute RouteTo(NodeId node, Oracle::Token token, bool may_use_raft_port);
  void Call(const ApiRoute& route, ApiCall call, const Refusals& refusals, ApiClients::Answered done);
  void EndApiWrite(Branch& branch, Oracle::Token token, const pb::Command& command, const ApiWriteEnd& end);
  // False: the answer proves nothing. `is_text`: it is the JSON of `Forward`.
  bool FinishApiRead(Oracle::Token token, const ReadPlan& plan, bool is_text, const std::vector<std::string>& messages);
  void FinishRead(Branch& branch, Oracle::Token token, const ReadPlan& plan, const ReadSeen& seen);
  void LearnFrom(const node::Outcome& result);
  void LearnFrom(const meta::TxnOpResponse& response);
  void CountWrite(const node::Outcome& result);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  const Roster& roster_;
  Histories& histories_;
  Verdict& verdict_;
  Probes& probes_;
  OrdinaryCheck* const ordinary_;
  CommandMaker maker_;
  std::vector<Client> clients_;
  std::map<Oracle::Token, Instant> pending_;  // since when
  std::uint64_t extra_operations_ = 0;
  Lull lull_;
  std::set<std::string> switched_on_;  // features
  bool stopped_ = false;
  // The clients come last, because no callback runs once they are gone.
  BackupClient exports_;
  std::optional<ApiClients> tools_;  // of the raft ports
  ApiClients api_;
};

}  // namespace metasrv::sim
