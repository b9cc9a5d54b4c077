// A model checker that injects faults after every durable write of small clusters of Raft and Lifecycle. See README.md.
//   lifecycle_exhaustive [--large] [--bounds NAME] [--mutant NAME]
// Exits with status 0 if every property holds, 1 if one is violated, 2 if a search that must fork never did or a
// state was never reached, and 64 after a usage error.
#include <array>
#include <bitset>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "sim/cli/mutants.h"
#include "tests/consensus/explore/digest_set.h"
#include "tests/lifecycle/explore/properties.h"

namespace metasrv::test {
namespace {

using Kind = Action::Kind;
// How often each fault may happen in one run, in the order of Action::Kind: crash, stop all, wipe, corrupt the log,
// import, copy, move, isolate, corrupt the state, note corruption, divergence verdict.
using Budget = std::array<std::uint8_t, kFaultKinds>;

// The limits of one search.
struct Bounds {
  std::string_view name;
  std::size_t nodes = 3;
  Budget budget{};
  bool must_fork = false;  // some run must fork the cluster, or the search proves little
  bool is_large = false;   // takes minutes, and runs only with --large or by name
  std::size_t spares = 1;  // additional addresses per node, for copies and moves
  Formation formation = Formation::kSingleFirst;
};

constexpr std::array kBounds = {
    Bounds{"pair-copies", 2, {1, 1, 0, 0, 0, 2, 0, 0}, true},
    Bounds{"pair-moves", 2, {1, 0, 0, 0, 0, 0, 2, 0}, true},
    Bounds{"pair-wipe", 2, {1, 0, 1, 0, 0, 0, 0, 1}},
    Bounds{"pair-mixed", 2, {0, 1, 1, 0, 0, 1, 1, 0}, true, true},
    Bounds{"cold-clone", 3, {0, 1, 0, 0, 0, 2, 0, 0}, true},
    Bounds{"moves", 3, {0, 0, 0, 0, 0, 0, 2, 0}, true},
    Bounds{"wipe", 3, {1, 0, 1, 0, 0, 0, 0, 0}},
    Bounds{"wipe-and-move", 3, {0, 0, 1, 0, 0, 0, 1, 0}},
    Bounds{"uniform-start", 3, {1, 0, 0, 0, 0, 0, 0, 0}, false, false, 0, Formation::kUnformed},
    Bounds{"uniform-pair-start", 2, {2, 0, 0, 0, 0, 0, 0, 1}, false, false, 0, Formation::kUnformed},
    Bounds{"uniform-wipe", 3, {0, 0, 1, 0, 0, 0, 0, 1}, false, false, 0, Formation::kUniform},
    Bounds{"pair-archive", 2, {0, 0, 2, 0, 0, 0, 0, 0}, false, false, 0, Formation::kArchived},
    Bounds{"pair-archive-mixed", 2, {1, 0, 2, 1, 0, 0, 0, 0}, false, true, 0, Formation::kArchived},
    Bounds{"pair-corrupt", 2, {1, 0, 0, 1, 0, 0, 0, 0}},
    Bounds{"corrupt", 3, {0, 0, 0, 1, 0, 0, 0, 1}},
    Bounds{"corrupt-majority", 3, {0, 0, 1, 2, 0, 0, 0, 0}, false, true, 0, Formation::kUniform},
    Bounds{"pair-state", 2, {1, 0, 0, 0, 0, 0, 0, 1, 1}},
    Bounds{"pair-note", 2, {1, 0, 0, 0, 0, 0, 0, 1, 0, 1}},
    Bounds{"state", 3, {1, 0, 0, 0, 0, 0, 0, 0, 1}},
    Bounds{"notes", 3, {0, 0, 0, 0, 0, 0, 0, 0, 0, 3}},
    Bounds{"state-and-log", 3, {0, 0, 0, 1, 0, 0, 0, 1, 1}, false, true},
    Bounds{"verdicts", 3, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}},
    Bounds{"pair-import", 2, {1, 0, 0, 0, 1, 0, 0, 0}},
    Bounds{"import", 3, {1, 0, 0, 0, 1, 0, 0, 0}},
    Bounds{"migration", 3, {1, 0, 0, 0, 0, 0, 0, 0}, false, false, 0, Formation::kMigrated},
    Bounds{"lagging-migration", 3, {1, 0, 0, 0, 0, 0, 0, 0}, false, false, 0, Formation::kLagging},
    Bounds{"moved-migration", 2, {0, 0, 0, 0, 0, 0, 2, 0}, true, false, 1, Formation::kMigrated},
    Bounds{"pair-imports", 2, {0, 0, 0, 0, 2, 0, 0, 0}, false, false, 0, Formation::kMigrated},
    Bounds{"second-import", 3, {0, 0, 0, 0, 1, 0, 0, 0}, false, false, 0, Formation::kMigrated},
    Bounds{"second-imports", 3, {0, 0, 0, 0, 3, 0, 0, 0}, false, true, 0, Formation::kMigrated},
    Bounds{"three-moves", 3, {0, 0, 0, 0, 0, 0, 3, 0}, true, true},
    Bounds{"moves-and-crash", 3, {1, 0, 0, 0, 0, 0, 2, 0}, true, true},
    Bounds{"copy-and-crash", 3, {2, 0, 0, 0, 0, 1, 0, 0}, false, true},
    Bounds{"isolated-wipe", 3, {1, 0, 1, 0, 0, 0, 0, 1}, false, true},
    Bounds{"mixed", 3, {0, 0, 1, 0, 0, 1, 1, 0}, true, true},
    Bounds{"twins", 3, {0, 0, 0, 0, 0, 1, 2, 0}, true, true, 2},
};

// The lifecycle's states in which any search has seen a process between two actions.
std::bitset<kStateNames.size()> reached_states;

// Returns whether each state was reached in which a process can wait. It leaves the others within one action.
bool HasReachedEveryState() {
  using enum lifecycle::StateName;
  bool has_reached = true;
  for (const auto state :
       {kEmpty, kCorrupt, kDiverged, kImported, kMoved, kForking, kJoining, kRegistering, kServing}) {
    if (reached_states.test(std::to_underlying(state))) continue;
    std::printf("no run reaches the state %s\n", kStateNames.at(std::to_underlying(state)));
    has_reached = false;
  }
  return has_reached;
}

struct State {
  World world;
  Properties properties;
  Budget left;  // the faults that may still be injected
};

// A depth-first search over all runs within the bounds. `trace_` lists the actions that lead to the current state.
class Search {
 public:
  explicit Search(const Bounds& bounds) : bounds_(bounds) {}

  void Visit(State state) {
    if (const auto broken = state.properties.CheckSafety(state.world)) Fail(*broken);
    StateDigest digest;
    digest.Add(state.world.digest());
    for (const std::uint8_t left : state.left) digest.Add(left);
    if (!visited_.Insert(digest.value())) return;
    has_fork_ |= state.properties.has_fork();
    for (const Machine& machine : state.world.machines()) {
      if (machine.process) reached_states.set(std::to_underlying(machine.process->lifecycle().state()));
    }
    for (auto kind = static_cast<int>(Kind::kRun); kind >= 0; --kind) {
      for (std::size_t at = 0; at < state.world.machines().size(); ++at) Try(state, {static_cast<Kind>(kind), at});
    }
  }

  [[noreturn]] void Fail(std::string_view broken) const {
    std::printf("violation: %.*s\n", static_cast<int>(broken.size()), broken.data());
    for (const std::string& line : trace_) std::printf("%s\n", line.c_str());
    std::fflush(stdout);
    std::_Exit(1);
  }

  [[nodiscard]] std::size_t state_count() const { return visited_.size(); }
  [[nodiscard]] bool has_fork() const { return has_fork_; }

 private:
  void Try(const State& state, const Action& action) {
    const auto kind = static_cast<std::size_t>(action.kind);
    if ((kind < kFaultKinds && state.left[kind] == 0) || !state.world.Allows(action)) return;
    State next = state;
    if (kind < kFaultKinds) --next.left[kind];
    trace_.push_back(state.world.Describe(action));
    const bool is_active = next.world.Perform(action);
    trace_.back() += next.world.DescribeMachines();
    if (!is_active) {
      const int losses = Used(next, Kind::kWipe) + Used(next, Kind::kCorrupt) + Used(next, Kind::kImport) +
                         Used(next, Kind::kCorruptState);
      const auto broken = next.properties.CheckLiveness(next.world, losses, Used(next, Kind::kMove) > 0);
      if (broken) Fail(*broken);
    }
    Visit(std::move(next));
    trace_.pop_back();
  }

  [[nodiscard]] int Used(const State& state, Kind kind) const {
    return bounds_.budget[static_cast<std::size_t>(kind)] - state.left[static_cast<std::size_t>(kind)];
  }

  const Bounds bounds_;
  DigestSet visited_;
  std::vector<std::string> trace_;
  bool has_fork_ = false;
};

const Search* running = nullptr;

bool Explore(const Bounds& bounds) {
  Search search(bounds);
  running = &search;
  search.Visit({World(bounds.nodes, bounds.spares, bounds.formation), {}, bounds.budget});
  running = nullptr;
  const bool reached = search.has_fork() || !bounds.must_fork;
  std::printf("%-16s %8zu states%s\n", bounds.name.data(), search.state_count(), reached ? "" : "; no run forks");
  std::fflush(stdout);
  return reached;
}

int Main(const std::vector<std::string_view>& arguments) {
  bool large = false;
  std::string_view only;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const bool has_value = i + 1 < arguments.size();
    if (arguments[i] == "--large") {
      large = true;
    } else if (arguments[i] == "--bounds" && has_value) {
      only = arguments[++i];
    } else if (arguments[i] != "--mutant" || !has_value || !sim::ActivateMutant(arguments[++i])) {
      std::fprintf(stderr, "usage: lifecycle_exhaustive [--large] [--bounds NAME] [--mutant NAME]\n");
      return 64;
    }
  }
  SetCheckFailureHook([](std::string_view message) { running->Fail(message); });
  int status = 64;
  for (const Bounds& bounds : kBounds) {
    if (only.empty() ? bounds.is_large && !large : only != bounds.name) continue;
    const bool reached = Explore(bounds);
    status = reached && status != 2 ? 0 : 2;
  }
  return status == 0 && only.empty() && !HasReachedEveryState() ? 2 : status;
}

}  // namespace
}  // namespace metasrv::test

int main(int argc, char** argv) { return metasrv::test::Main({argv + 1, argv + argc}); }
