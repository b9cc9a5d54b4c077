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
#include "sim/base/option_draws.h"

namespace metasrv::sim {

class Fault;
struct FaultContext;
struct FaultKind;
struct RunOptions;

// An option of a fault. Its name ends with its unit: _ms, _us, _ppm (parts per million).
struct FaultOption {
  std::string_view name;
  std::string_view meaning;
  Distribution drawn;
  std::uint64_t default_value = 0;  // the value in runs without the fault
};
// These build the two usual kinds of rate option. `on_ppm` is the share of runs that enable the fault, and the rate is
// drawn between `low` and `high`.
constexpr FaultOption EveryMs(std::string_view name, std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {name, "mean time between two", Sometimes(on_ppm, low, high)};
}
constexpr FaultOption PpmPerEvent(std::string_view name, std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {name, "probability at each occasion", SometimesWide(on_ppm, low, high)};
}

// A class of faults that a run can disable as a whole.
enum class FaultGroup : std::uint8_t {
  kRecurring,  // strikes processes, links, disks or clocks at random intervals
  kTriggered,  // reacts to something that a node has just done
  kInFlight,   // affects whatever links and connections carry
  kMachines,   // a constant property of disks or clocks
  kOperators,  // requests from operators
  kCount,
};
[[nodiscard]] std::string_view ToString(FaultGroup group);

// A set of related faults. A run that has a theme makes all of its faults likely at once.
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

// The options of all faults of one run.
class FaultValues {
 public:
  // Creates the values of a run without faults, in which none can be set.
  FaultValues() = default;
  // Gives every option of `kinds` its value in a run without faults. `kinds` must outlive this object.
  explicit FaultValues(std::span<const FaultKind* const> kinds);

  [[nodiscard]] std::span<const FaultKind* const> kinds() const { return kinds_; }
  [[nodiscard]] std::uint64_t operator[](const FaultOption& option) const;
  [[nodiscard]] std::uint32_t Ppm(const FaultOption& option) const {
    return static_cast<std::uint32_t>((*this)[option]);
  }
  [[nodiscard]] Duration Millis(const FaultOption& option) const {
    return Duration::Millis(static_cast<std::int64_t>((*this)[option]));
  }
  // Returns the value of the fault's first option.
  [[nodiscard]] std::uint64_t RateOf(const FaultKind& kind) const;
  [[nodiscard]] bool IsOn(const FaultKind& kind) const { return RateOf(kind) != 0; }
  [[nodiscard]] bool IsSet(std::string_view name) const { return Has(name) && values_.at(name) != 0; }

  [[nodiscard]] bool Has(std::string_view name) const { return values_.contains(name); }
  // Requires: Has(name).
  void Set(std::string_view name, std::uint64_t value) { values_.at(name) = value; }
  void SwitchOff(FaultGroup group);
  [[nodiscard]] const std::map<std::string_view, std::uint64_t>& all() const { return values_; }

 private:
  std::span<const FaultKind* const> kinds_;
  std::map<std::string_view, std::uint64_t> values_;
};

// Describes one fault and how to inject it. Each file in sim/actors/faults defines one.
struct FaultKind {
  std::string_view name;  // also the name of its file and of its probe
  FaultGroup group{};
  std::string_view line;  // a one-line description: what happens, and how it ends
  // The first option is the rate. A rate of 0 disables the fault for the run.
  std::array<FaultOption, 4> options{};
  // The names of further counters, for variants and outcomes of the fault.
  std::array<std::string_view, 4> more_probes{};

  std::array<Theme, 3> themes{};

  bool needs_streams = false;  // whether the fault works only with RunOptions::peer_streams
  bool sees_chunks = false;    // whether Fault::OnSnapshotChunk is called
  bool sees_messages = false;  // whether Fault::OnMessage and Fault::OnRequest are called

  // Each of these may be null.
  // - `prepare` adjusts the run's other options to this fault. It must not set a node option that a configuration file
  //   cannot set.
  // - `shape` sets the rates of faults that the simulated world injects by itself.
  // - `make` creates the Fault object that acts during the run.
  void (*prepare)(OptionDraws& draw, RunOptions& options) = nullptr;
  void (*shape)(const FaultValues& values, io::Faults& world) = nullptr;
  std::unique_ptr<Fault> (*make)(const FaultKind& kind, const FaultContext& context) = nullptr;

  [[nodiscard]] const FaultOption& rate() const { return options.front(); }
  [[nodiscard]] bool BelongsTo(Theme theme) const;
};

}  // namespace metasrv::sim
