#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/sim/draws.h"
#include "io/sim/trace_ring.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/truth/oracle.h"
#include "sim/checkers/waits.h"
#include "sim/runs/node_states.h"
#include "sim/runs/options_draw.h"
#include "sim/runs/probe_names.h"

namespace metasrv::sim {

// Decisions that are fixed instead of drawn.
struct Schedule {
  std::vector<io::Decision> decisions = {};
  bool only = false;  // no other chance comes true
};

// What a run is asked to do beyond its options.
struct RunExtras {
  Schedule schedule = {};
  io::Recording record = io::Recording::kNone;
  std::uint64_t until_event = 0;    // stop, without a verdict, after this many events; 0: run to the end
  std::size_t trace_lines_max = 0;  // the last ones are returned
  bool picture = false;             // keep the whole trace as values, with everything that people may ask for
};

// What a page shows of a run; of a restored cluster, not of the one before it.
struct Picture {
  std::vector<io::Mark> marks;
  std::vector<StateChange> states;
};

struct RunResult {
  std::optional<Failure> failure;
  const LimitRow* limit = nullptr;  // that excuses the failure
  std::vector<Wait> waits;          // after a liveness failure
  std::uint64_t digest = 0;         // equal for every run of the same options, on every machine
  std::vector<std::uint64_t> checkpoints;
  std::uint64_t events = 0;
  Duration simulated;
  std::optional<Duration> recovery;  // from the end of the faults until everything worked
  LogIndex history_end;
  Oracle::Counts operations;
  Probes probes;
  std::vector<io::StoryLine> story;
  std::vector<std::string> trace;
  std::vector<io::Decision> decisions;  // when recorded
  Picture picture;                      // when asked for
};

// Runs one seed: form a cluster, hurt it, heal it; with RunOptions::restore, hurt it, take a backup of a node, give the
// cluster up and go through all of it with one that is restored from the backup. A pure function of its arguments. A
// failed CHECK aborts the process.
[[nodiscard]] RunResult Run(const RunOptions& drawn, const RunExtras& extras = {});

// These describe the run under way, for the report of a failed CHECK. They are empty when there is none.
[[nodiscard]] std::vector<io::StoryLine> StoryOfRunUnderWay();
[[nodiscard]] std::vector<std::string> TraceOfRunUnderWay(std::size_t lines_max);
[[nodiscard]] Picture PictureOfRunUnderWay();
// As RunResult::decisions.
[[nodiscard]] std::vector<io::Decision> DecisionsOfRunUnderWay();

}  // namespace metasrv::sim
