#pragma once

#include <string>
#include <vector>

#include "ctl/offline/sources/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/tools/tool_machine.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kReplayIsHistory = {
    "a restore to a point gives the history's state",
    "`restore --from` an archive, a backup file or a data directory gives the records that the history has at that "
    "entry, records that origin, and leaves no temporary state.",
    "metactl.md §6.6"};
inline constexpr Property kUndoRevertsNetEffect = {
    "an undo reverts the net effect",
    "`undo FROM..TO` gives each key that those entries changed its old value, except leases and counters that have "
    "advanced, and touches no other. It changes nothing if one has a third value.",
    "history.md"};

// Runs the databend-metactl commands that read a cluster's past (`restore --from`, `undo`, `history`, `diff` and `get
// --at`), and compares their results with the reference history.
class PastCheck {
 public:
  // All reference arguments must outlive this object.
  PastCheck(const History& history, ToolMachine& machine, Verdict& verdict, Probes& probes)
      : history_(history), machine_(machine), verdict_(verdict), probes_(probes) {}

  // Runs random commands on `source`. Requires: both `source` and the history have the states after the entries `first`
  // to `last`.
  void Run(const ctl::SourceOptions& source, LogIndex first, LogIndex last);
  // Runs random commands on `backup`, saved as a data directory or as a file with reordered records. Requires: no write
  // was retried under a request id, because a backup does not keep request ids.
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
