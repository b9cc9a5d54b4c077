#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consensus/options.h"
#include "io/sim/faults.h"
#include "node/options.h"
#include "sim/base/fault_kind.h"
#include "sim/base/knobs.h"
#include "sim/base/manual_fault.h"

namespace metasrv::sim {

// More than the log of any run.
inline constexpr std::uint64_t kAmpleLogBytes = std::uint64_t{1} << 30U;

// Converts an option or a draw, which are unsigned, to a duration.
[[nodiscard]] constexpr Duration Millis(std::uint64_t count) {
  return Duration::Millis(static_cast<std::int64_t>(count));
}

// How the cluster must live on when the faults end (docs/internals/simulation.md, One run).
enum class Healing : std::uint64_t {
  kAll,       // everybody returns, the network is whole
  kCoreDead,  // a random majority lives on, the others stay dead
  kCoreDeaf,  // ... the others run but hear nothing
  kCoreMute,  // ... the others run but are not heard
  kCount,
};
[[nodiscard]] const char* ToString(Healing healing);

// The value of RunOptions::scenario with which a run is nothing but a scenario.
inline constexpr std::uint64_t kOnlyScenario = 2;

// The value of RunOptions::bootstrap_if_empty with which all voters have that option, as `init` configures them.
inline constexpr std::uint64_t kOnAllVoters = 2;

// Every option of one run. All are plain numbers with the unit in the name, so that tables print, parse and override
// them. Derived from the seed by name: overriding one changes no other.
struct RunOptions {
#define OPTION(name, value, drawn) std::uint64_t name = value;
#include "sim/base/option_table.inc"
#undef OPTION

  KnobValues knobs = ProductionKnobs();
  FaultValues faults;

  // What a person does to the cluster besides; never drawn. Each is an assignment of its own: "do=crash:1:2000000:500".
  std::vector<ManualFault> orders = {};

  [[nodiscard]] Healing healing_mode() const { return static_cast<Healing>(healing); }
  [[nodiscard]] std::int64_t TimingSpread() const {
    return std::max<std::int64_t>(static_cast<std::int64_t>(timing_spread), 1);
  }
  [[nodiscard]] node::NodeOptions ToNodeOptions(NodeId id) const;
  // What the simulated world does to messages, connections, disks and clocks by itself. Clocks: the limits.
  [[nodiscard]] io::Faults ToWorldFaults() const;
};

// "name=value" of every option, in order.
[[nodiscard]] std::vector<std::string> Describe(const RunOptions& options);

// Sets one option from "name=value".
// Errors: what is wrong with it.
[[nodiscard]] std::expected<void, std::string> Override(RunOptions& options, std::string_view assignment);

}  // namespace metasrv::sim
