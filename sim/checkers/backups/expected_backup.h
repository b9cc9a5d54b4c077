#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/client_api.h"
#include "sim/base/verdict.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kBackupIsComplete = {
    "a backup has every line",
    "A backup has the vote and the entries of its node's log, and the records of the history at its applied index: "
    "each in a line of its own, in order, and nothing else.",
    "export-format.md §4, §10.2"};

// Computes the lines that an export must produce, and compares a real export with them. It does not use production's
// exporter. Only the commands in log entries are compared through production's parser.
class ExpectedBackup {
 public:
  // Reads the log of `source` to its end. Requires: `history` includes the last entry that the state of `source` has
  // applied.
  ExpectedBackup(const node::ExportSource& source, const History& history);

  void Check(const std::vector<std::string>& lines, Verdict& verdict) const;

 private:
  struct Line {
    // The whole line, or only its prefix if the line is an entry with a command.
    std::string text;
    // That entry's command, without the details that the backup format drops.
    std::optional<pb::Command> command = {};
  };

  void AddLog(const node::ExportSource& source);
  void AddEntry(const Entry& entry);
  void AddState(const sm::Reader& state, const History& history);

  std::vector<Line> lines_;
};

}  // namespace metasrv::sim
