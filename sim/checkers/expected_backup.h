#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/client_api.h"
#include "sim/checkers/history.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kBackupIsComplete = {
    "a backup has every line",
    "A backup has the vote and the entries of its node's log, and the records of the history at its applied index: "
    "each in a line of its own, in order, and nothing else.",
    "export-format.md §4, §10.2"};

// The lines that a backup must have. Built without the exporter; only commands go through production's parser.
class ExpectedBackup {
 public:
  // Reads `source` to its end. Requires: `history` has reached its state.
  ExpectedBackup(const node::ExportSource& source, const History& history);

  void Check(const std::vector<std::string>& lines, Verdict& verdict) const;

 private:
  struct Line {
    std::string text;                         // of an entry with a command: how it begins
    std::optional<pb::Command> command = {};  // as a backup can tell it
  };

  void AddLog(const node::ExportSource& source);
  void AddEntry(const Entry& entry);
  void AddState(const sm::Reader& state, const History& history);
  void AddStateLine(const char* kind, const std::string& key, const std::string& value);

  std::vector<Line> lines_;
};

}  // namespace metasrv::sim
