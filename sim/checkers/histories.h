#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <vector>

#include "sim/checkers/judges.h"
#include "sim/checkers/oracle.h"

namespace metasrv::sim {

inline constexpr Property kClustersNeverMix = {
    "two clusters never mix",
    "A write takes effect in one cluster. A directory with data changes its cluster only by following a fork, and only "
    "after it has moved.",
    "docs/decisions/0035"};

inline constexpr Property kForkHasAllData = {
    "a fork has all data", "A fork begins with every entry that was committed before its directories were copied.",
    "docs/decisions/0035"};

// One history of writes, with its own checkers.
struct Branch {
  Branch(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes)
      : judges(world, std::move(token_of), verdict, probes), oracle(judges.history(), verdict) {}

  // A leader with a corrupt state answers from it; what is committed is right all the same.
  [[nodiscard]] bool TrustsReply(Oracle::Token write) const {
    const std::optional<LogIndex> entry = oracle.EntryOf(write);
    return !entry || !judges.HasRottenReply(*entry);
  }

  Judges judges;
  Oracle oracle;
  const Branch* parent = nullptr;  // of a clone
  bool is_import = false;          // it began with a backup of another history
  LogIndex own_begin;              // the entries before it are the parent's
};

// The histories of one run. The main one belongs to the cluster under test, and continues across its moves. A fork of
// copies starts another one, and so does an empty node that bootstraps beside the cluster. Each machine belongs to one
// history at a time, whose checkers see what it does.
class Histories {
 public:
  // Everything borrowed outlives the histories.
  Histories(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes);

  [[nodiscard]] Branch& main() { return branches_.front(); }
  [[nodiscard]] std::list<Branch>& all() { return branches_; }
  [[nodiscard]] Branch& Of(NodeId machine);
  [[nodiscard]] bool InMain(NodeId machine) { return &Of(machine) == &main(); }
  // How often `machine` has changed its history.
  [[nodiscard]] std::size_t Epoch(NodeId machine) const;

  // --- Clusters and their machines ---
  // The cluster id `cluster` belongs to `branch`.
  void Register(ClusterId cluster, Branch& branch);
  // Null when no log has that cluster id.
  [[nodiscard]] Branch* Find(ClusterId cluster) const;
  // `machine` bootstraps a second cluster.
  void Bootstrap(NodeId machine);
  // `machine` begins a clone with the entry `fork`. Its directories were copied after `copied_end` commits.
  void Clone(NodeId machine, const Entry& fork, LogIndex copied_end);
  // A history that begins with a backup of another one. `restored` outlives this.
  Branch& Import(const Restored& restored);
  // The empty directory of `machine` belongs to `branch`.
  void Assign(NodeId machine, Branch& branch);
  // The directory of `machine`, which holds data, binds itself to `branch`.
  void Follow(NodeId machine, Branch& branch, bool is_moved);

  // --- Clients. Any cluster may serve an operation, so all oracles hear of its begin. ---
  Oracle::Token Begin(bool write);
  void Name(Oracle::Token attempt, Oracle::Token first);
  void OnSent(Oracle::Token write, const pb::Command& command) {
    requests_.emplace(write, Request{command, main().judges.ttl_duration().now()});
  }
  // The history that must explain the answer to a write that `machine` was given in `epoch`.
  [[nodiscard]] Branch& OfWrite(Oracle::Token token, NodeId machine, std::size_t epoch);
  // Ends the operation for all oracles but that of `branch`, which the caller tells how it ended.
  Oracle& End(Oracle::Token token, Branch& branch);

  void AfterEvent();

 private:
  struct Request {
    pb::Command command;
    TtlDuration::Asked asked;
  };

  Branch& Add();
  void OnStep(Branch& branch, const History::Step& step);

  const io::World& world_;
  const History::TokenOf token_of_;
  Verdict& verdict_;
  Probes& probes_;
  std::list<Branch> branches_;
  std::map<ClusterId, Branch*> by_cluster_;
  std::map<NodeId, std::vector<Branch*>> trails_;  // of the machines that have left the main history, oldest first
  std::map<Oracle::Token, Branch*> owners_;        // of the writes
  std::map<Oracle::Token, Request> requests_;
};

}  // namespace metasrv::sim
