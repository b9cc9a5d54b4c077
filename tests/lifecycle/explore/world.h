#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "tests/consensus/explore/digest.h"
#include "tests/lifecycle/explore/process.h"

namespace metasrv::test {

// An address, and what is there. Each node has several, of which the first is where the cluster formed.
struct Machine {
  NodeId node;
  Endpoint address;
  std::optional<Volume> volume;
  std::optional<Process> process;
  std::optional<ExitReason> exit;  // of its last process; the operator does not start it again
  bool is_isolated = false;
  bool is_declared_gone = false;  // by the operator: a copy that starts here would make that statement false
  bool may_follow = false;        // its directory has moved or was emptied, or the operator has confirmed a move
};

// What happens next.
struct Action {
  enum class Kind : std::uint8_t {
    kCrash,
    kStopAll,
    kWipe,     // the process crashes, and the directory is emptied
    kCorrupt,  // the process crashes, and the log is unreadable
    kImport,   // the process crashes, and the directory is replaced by an import of its export
    kCopy,     // to the node's next free address, where it is not started yet
    kMove,     // the process crashes, and the directory goes there
    kIsolate,
    kCorruptState,    // the process crashes, and the state is unreadable
    kNoteCorruption,  // the process notes corruption and exits, but the state still opens
    kConvict,         // the process exits with a verdict, whose cause has ended before its next start
    // These cost no budget.
    kRestart,
    kHeal,
    kFollowAdvice,  // confirms a true statement, or empties a directory that the cluster does not count
    kRun,           // until the next durable write or exit anywhere
  };
  Kind kind{};
  std::size_t machine = 0;
};
inline constexpr std::size_t kFaultKinds = static_cast<std::size_t>(Action::Kind::kConvict) + 1;

// How the nodes are configured.
enum class Formation : std::uint8_t {
  kSingleFirst,  // node 1 has `single` for ever; the others name every address of the nodes before them
  kUniform,      // all have `bootstrap_if_empty`, and name the first address of each node
  kArchived,     // the same, with `backup.if_empty = "restore"`
  kUnformed,     // as kUniform, and no node has started yet
};

// All machines, the network and the clock. A value.
class World {
 public:
  // A cluster of `nodes` voters with `spares` further addresses for each.
  World(std::size_t nodes, std::size_t spares, Formation formation);

  [[nodiscard]] bool Allows(const Action& action) const;
  // False: the action is kRun, and nothing happens any more.
  bool Take(const Action& action);

  // Covers volumes, roles and lifecycle states. Worlds that differ only in timers and in packets on their way are
  // equal.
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
  void Mark(Machine& machine, Action::Kind kind);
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
