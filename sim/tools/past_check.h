#pragma once

#include <string>
#include <vector>

#include "ctl/sources/options.h"
#include "sim/checkers/history.h"
#include "sim/checkers/verdict.h"
#include "sim/tools/tool_machine.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

inline constexpr Property kReplayIsHistory = {
    "a restore to a point gives the history's state",
    "`restore --from` an archive, a backup file or a data directory gives the records that the history has at that "
    "entry, records that origin, and leaves no temporary state.",
    "metactl.md §4.20"};
inline constexpr Property kUndoRevertsNetEffect = {
    "an undo reverts the net effect",
    "`undo FROM..TO` gives each key that those entries changed its old value, except leases and counters that have "
    "advanced, and touches no other. It changes nothing if one has a third value.",
    "history.md"};

// Runs the commands over a cluster's past, and compares their results with its history.
class PastCheck {
 public:
  // Everything borrowed outlives this.
  PastCheck(const History& history, ToolMachine& machine, Verdict& verdict, Probes& probes)
      : history_(history), machine_(machine), verdict_(verdict), probes_(probes) {}

  // `source` has the states after the entries `first` to `last`, which the history has too.
  void Run(const ctl::SourceOptions& source, LogIndex first, LogIndex last);
  // The source is a backup, as a file with its records in any order or as a directory. Requires: no write was repeated
  // under a request id, which a backup does not keep.
  void Run(std::vector<std::string> backup);

 private:
  void Restore(ctl::SourceOptions source, LogIndex index);
  void RefuseLockedDirectory();
  void Undo(const ctl::SourceOptions& source, LogIndex from, LogIndex to);

  const History& history_;
  ToolMachine& machine_;
  Verdict& verdict_;
  Probes& probes_;
};

}  // namespace metasrv::sim
