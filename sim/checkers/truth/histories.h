#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "sim/checkers/consensus/read_checker.h"
#include "sim/checkers/consensus/time_checker.h"
#include "sim/checkers/truth/oracle.h"

namespace metasrv::sim {

inline constexpr Property kClustersNeverMix = {
    "two clusters never mix",
    "A write takes effect in one cluster. A directory with data changes its cluster only by following a fork, and only "
    "after it has moved.",
    "docs/decisions/0035"};

inline constexpr Property kForkHasAllData = {
    "a fork has all data", "A fork begins with every entry that was committed before its directories were copied.",
    "docs/decisions/0035"};

// One history of writes, with its own checkers and client oracle. Each cluster of a run has one.
struct Branch {
  Branch(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes);

  // Returns false if the leader answered `write` from a corrupt state. Such a reply may be wrong, although the
  // committed entry is right.
  [[nodiscard]] bool TrustsReply(Oracle::Token write) const {
    const std::optional<LogIndex> entry = oracle.EntryOf(write);
    return !entry || !replicas.HasCorruptReply(*entry);
  }

  Replicas replicas;
  std::vector<std::unique_ptr<ConsensusChecker>> checkers;
  // The checker of client calls reports to these two directly.
  ReadChecker reads;
  TimeChecker time;
  Oracle oracle;
  const Branch* parent = nullptr;  // For a clone, the history that it has forked from.
  bool is_import = false;          // The history began with a backup of another history.
  LogIndex own_begin;              // Earlier entries are inherited from the parent or the backup.
};

// Holds all histories of one run. The main history belongs to the cluster under test, and continues when that cluster
// moves. A new history begins when copied directories fork (a clone), or when an empty node bootstraps a second
// cluster. Each machine belongs to one history at a time, whose checkers observe it.
class Histories {
 public:
  // All reference arguments must outlive this object.
  Histories(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes);

  [[nodiscard]] Branch& main() { return branches_.front(); }
  [[nodiscard]] std::list<Branch>& all() { return branches_; }
  [[nodiscard]] Branch& Of(NodeId machine);
  [[nodiscard]] bool InMain(NodeId machine) { return &Of(machine) == &main(); }
  // Returns how many times `machine` has moved to another history.
  [[nodiscard]] std::size_t Epoch(NodeId machine) const;

  // --- Clusters and their machines ---
  // Records that the cluster id `cluster` belongs to `branch`.
  void Register(ClusterId cluster, Branch& branch);
  // Returns the history of `cluster`, or null if no log has that cluster id.
  [[nodiscard]] Branch* Find(ClusterId cluster) const;
  // Begins an empty history for `machine`, which bootstraps a second cluster.
  void Bootstrap(NodeId machine);
  // Begins the history of a clone, which `machine` starts with the entry `fork`. The clone's directories were copied
  // when `copied_end` entries were committed.
  void Clone(NodeId machine, const Entry& fork, LogIndex copied_end);
  // Begins a history from a backup of another history. `restored` must outlive this object.
  Branch& Import(const Restored& restored);
  // Moves `machine`, whose directory is empty, to `branch`.
  void Assign(NodeId machine, Branch& branch);
  // Moves `machine`, whose directory holds data, to `branch`. Fails the run unless the directory has moved and both
  // histories have the same root.
  void Follow(NodeId machine, Branch& branch, bool is_moved);

  // --- Client operations. Any cluster may serve an operation, so its beginning is reported to all oracles. ---
  Oracle::Token Begin(bool write);
  // Records that the write `attempt` has the request id of the attempt `first`.
  void Name(Oracle::Token attempt, Oracle::Token first);
  void OnSent(Oracle::Token write, const pb::Command& command) {
    requests_.emplace(write, Request{command, main().time.ttls().now()});
  }
  // Returns the history that must explain the reply to the write `token`. `machine` received that write when its
  // Epoch() was `epoch`.
  [[nodiscard]] Branch& OfWrite(Oracle::Token token, NodeId machine, std::size_t epoch);
  // Ends the operation in all oracles except that of `branch`. Returns that oracle, to which the caller must report the
  // outcome.
  Oracle& End(Oracle::Token token, Branch& branch);

  void AfterEvent();

 private:
  struct Request {
    pb::Command command;
    TtlDuration::RequestTime requested_at;
  };

  Branch& Add();
  void OnStep(Branch& branch, const History::Step& step);

  const io::World& world_;
  const History::TokenOf token_of_;
  Verdict& verdict_;
  Probes& probes_;
  std::list<Branch> branches_;
  std::map<ClusterId, Branch*> by_cluster_;
  // For each machine that has ever left the main history, the histories that it has belonged to, oldest first.
  std::map<NodeId, std::vector<Branch*>> trails_;
  std::map<Oracle::Token, Branch*> owners_;    // The history that has applied each write.
  std::map<Oracle::Token, Request> requests_;  // What the client sent for each write.
};

}  // namespace metasrv::sim
