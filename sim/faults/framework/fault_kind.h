#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string_view>

#include "common/time.h"
#include "io/sim/faults.h"
#include "sim/world/option_draws.h"

namespace metasrv::sim {

class Fault;
struct FaultContext;
struct FaultKind;
struct RunOptions;

// An option of a fault. Its name ends with its unit: _ms, _us, _ppm (parts per million).
struct FaultOption {
  std::string_view name;
  std::string_view meaning;
  Drawn drawn;
  std::uint64_t unless_drawn = 0;  // in runs without the fault
};
// The two usual rates.
constexpr FaultOption EveryMs(std::string_view name, std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {name, "mean time between two", Sometimes(on_ppm, low, high)};
}
constexpr FaultOption AtEach(std::string_view name, std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {name, "probability at each occasion", SometimesWide(on_ppm, low, high)};
}

// What faults have in common for runs that are to be free of them.
enum class FaultGroup : std::uint8_t {
  kOverTime,   // strikes again and again: processes, links, disks, clocks
  kOnState,    // follows what nodes do
  kOnWay,      // what links and connections do to everything that they carry
  kMachines,   // how good disks and clocks are
  kOperators,  // what operators ask for
  kCount,
};
[[nodiscard]] std::string_view ToString(FaultGroup group);

// Faults that belong together: in some runs all of a theme are likely at once.
enum class Theme : std::uint8_t {
  kNone,
  kSnapshots,    // small logs, many snapshots, and failures while they are sent and installed
  kMemberships,  // nodes come and go while links fail
  kLeaderships,  // removals, transfers, and leaders that are cut off
  kLeases,       // reads under a lease while clocks and answers are late
  kDisks,        // exchanged and failing disks while nodes come and go
  kCount,
};
[[nodiscard]] std::string_view ToString(Theme theme);

// What must carry the messages between nodes for a fault to make sense (RunOptions::peer_streams).
enum class Carrier : std::uint8_t { kAny, kPackets, kStreams };

// The options of all faults of one run.
class FaultValues {
 public:
  // Every option as in a run without faults.
  FaultValues();

  [[nodiscard]] std::uint64_t operator[](const FaultOption& option) const { return values_.at(option.name); }
  [[nodiscard]] std::uint32_t Ppm(const FaultOption& option) const {
    return static_cast<std::uint32_t>((*this)[option]);
  }
  [[nodiscard]] Duration Millis(const FaultOption& option) const {
    return Duration::Millis(static_cast<std::int64_t>((*this)[option]));
  }
  // 0 for what is not of sim/faults.
  [[nodiscard]] std::uint64_t RateOf(const FaultKind& kind) const;
  [[nodiscard]] bool IsOn(const FaultKind& kind) const { return RateOf(kind) != 0; }

  [[nodiscard]] bool Has(std::string_view name) const { return values_.contains(name); }
  // Requires: Has(name).
  void Set(std::string_view name, std::uint64_t value) { values_.at(name) = value; }
  void SwitchOff(FaultGroup group);
  [[nodiscard]] const std::map<std::string_view, std::uint64_t>& all() const { return values_; }

 private:
  std::map<std::string_view, std::uint64_t> values_;
};

// Everything about one fault, as one file of sim/faults tells it.
struct FaultKind {
  std::string_view name;  // of the file and of its probe
  FaultGroup group{};
  std::string_view line;  // what happens, and how it ends
  // The first one is the rate: with 0 there is no such fault in the run.
  std::array<FaultOption, 4> options{};
  // Other things that become of it and are counted.
  std::array<std::string_view, 3> more_probes{};

  std::array<Theme, 3> themes{};

  Carrier needs = Carrier::kAny;
  bool sees_pieces = false;    // of snapshots, on their way
  bool sees_messages = false;  // all that arrive at nodes, and the requests of calls

  // All may be null. `prepare` settles what the other options must be with this fault, and sets no option of
  // the nodes that a configuration file cannot set; `shape` sets rates that the
  // simulated world keeps by itself; `make` makes what acts.
  void (*prepare)(OptionDraws& draw, RunOptions& options) = nullptr;
  void (*shape)(const FaultValues& values, io::Faults& world) = nullptr;
  std::unique_ptr<Fault> (*make)(const FaultKind& kind, const FaultContext& context) = nullptr;

  [[nodiscard]] const FaultOption& rate() const { return options.front(); }
  [[nodiscard]] bool BelongsTo(Theme theme) const;
};

// All faults, by name. Every file of sim/faults defines one, `k_<name of the file>`, and the build makes the list. The
// others are in triggered_faults.h.
[[nodiscard]] std::span<const FaultKind* const> AllFaults();

}  // namespace metasrv::sim
