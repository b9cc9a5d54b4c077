#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "tests/consensus/explore/digest.h"
#include "tests/lifecycle/explore/process.h"

namespace metasrv::test {

// The names of lifecycle::StateName, indexed by value.
inline constexpr std::array kStateNames = {"empty", "bootstrapping", "corrupt", "diverged",    "undecided", "imported",
                                           "moved", "forking",       "joining", "registering", "serving",   "failed"};

// An address, with the directory and the process that are there. Each node has several addresses, and the cluster
// formed at the first of them.
struct Machine {
  NodeId node;
  Endpoint address;
  std::optional<Volume> volume;
  std::optional<Process> process;
  std::optional<ExitReason> exit;  // why the last process exited; the operator does not restart it
  bool is_isolated = false;
  // The operator has confirmed that no node runs here any more. Starting a copy here would make that statement false.
  bool is_declared_gone = false;
  // The node may join a fork, because its directory was moved or emptied, or because the operator has confirmed a move.
  bool may_follow = false;
};

// One transition of the search: a fault, a recovery, or the passing of time.
struct Action {
  enum class Kind : std::uint8_t {
    kCrash,
    kStopAll,
    kWipe,     // the process crashes, and the directory is emptied
    kCorrupt,  // the process crashes, and the log is unreadable
    kImport,   // the process crashes, and the directory is replaced by an import of its export
    kCopy,     // the directory is copied to the node's next free address, but not started
    kMove,     // the process crashes, and the directory moves to the next free address
    kIsolate,
    kCorruptState,       // the process crashes, and the state is unreadable
    kNoteCorruption,     // the process notes corruption and exits, but the state still opens
    kDivergenceVerdict,  // the process exits as diverged, but the cause is gone at its next start
    // The remaining actions are not faults, and do not count against the budget.
    kRestart,
    kHeal,
    kFollowAdvice,  // the operator confirms a real move, or wipes a directory that is not counted
    kRun,           // time passes until any node makes a durable write or exits
  };
  Kind kind{};
  std::size_t machine = 0;
};
inline constexpr std::size_t kFaultKinds = static_cast<std::size_t>(Action::Kind::kDivergenceVerdict) + 1;

// How the nodes are configured.
enum class Formation : std::uint8_t {
  kSingleFirst,  // node 1 always has `single`; the others join every address of the nodes before them
  kUniform,      // all nodes have `bootstrap_if_empty`, and join the first address of each node
  kArchived,     // like kUniform, with `backup.if_empty = "restore"`
  kUnformed,     // like kUniform, but no node has started yet
  kMigrated,     // like kSingleFirst, but every directory is a takeover or a plain import that has not started yet
  kLagging,      // like kMigrated, but the log of node 1 ends before the last node became a voter
};

[[nodiscard]] constexpr bool IsUniform(Formation formation) {
  return formation == Formation::kUniform || formation == Formation::kArchived || formation == Formation::kUnformed;
}

// The state that the search explores: all machines, the network and the clock. It is copyable, so that the search can
// branch.
class World {
 public:
  // Creates a cluster of `nodes` voters, each with `spares` additional addresses.
  World(std::size_t nodes, std::size_t spares, Formation formation);

  [[nodiscard]] bool Allows(const Action& action) const;
  // Applies `action`. Returns false if the action is kRun and the world is idle.
  bool Perform(const Action& action);

  // Returns a hash of the volumes, the Raft roles and the lifecycle states. Worlds that differ only in timers and in
  // packets in flight have the same digest.
  [[nodiscard]] Digest digest() const;
  [[nodiscard]] std::string Describe(const Action& action) const;
  [[nodiscard]] std::string DescribeMachines() const;

  [[nodiscard]] const std::vector<Machine>& machines() const { return machines_; }
  [[nodiscard]] Formation formation() const { return formation_; }
  [[nodiscard]] std::uint64_t restore_count() const { return restore_count_; }
  [[nodiscard]] bool has_restored_beside_data() const { return has_restored_beside_data_; }
  [[nodiscard]] bool has_copies() const { return has_copies_; }

 private:
  void Start(Machine& machine);
  void Replace(Machine& machine, Volume volume);
  [[nodiscard]] std::vector<Endpoint> PeersOf(const Machine& machine) const;
  [[nodiscard]] Volume Corrupted(const Machine& machine) const;
  void MarkCorruptOrDiverged(Machine& machine, Action::Kind kind);
  void Restore(Machine& machine);
  void FollowAdvice(Machine& machine);
  void Stop(Machine& machine);
  [[nodiscard]] std::optional<std::size_t> FreeAddress(NodeId node) const;
  [[nodiscard]] Machine& At(const Endpoint& address);
  [[nodiscard]] Process::Io IoOf(Machine& machine) { return {now_, *machine.volume, network_, archived_voters_}; }
  [[nodiscard]] bool Run();
  void Deliver(Packet packet);
  [[nodiscard]] bool ReapExits();
  [[nodiscard]] std::uint64_t WriteCount() const;

  Formation formation_;
  std::vector<Machine> machines_;
  std::deque<Packet> network_;
  std::vector<Endpoint> archived_voters_;
  std::uint64_t restore_count_ = 0;
  bool has_restored_beside_data_ = false;
  Instant now_;
  std::uint64_t wipe_count_ = 0;
  bool has_copies_ = false;
};

}  // namespace metasrv::test
