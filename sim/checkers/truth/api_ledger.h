#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/backups/expected_backup.h"

namespace metasrv::sim {

struct Branch;

// Records, by operation number, the state from which a node answered each call. The API does not reveal that state to
// clients, but the checkers need it to verify the answers.
struct ApiLedger {
  // The state from which a read was served.
  struct View {
    LogIndex applied_end;
    WallMillis now;
    std::optional<LogId> last_applied;
    bool is_trusted = false;  // false if the node's state is known to be corrupt
    Branch* branch = nullptr;
  };
  struct Export {
    ExpectedBackup expected;
    Branch* branch = nullptr;
  };
  struct ExportCall {
    LogIndex acknowledged_end;  // the end of the acknowledged log entries when the call arrived
    const Branch* branch = nullptr;
  };

  std::map<std::uint64_t, LogId> entries;  // the log entry of each write, as its node reported it
  std::map<std::uint64_t, View> reads;
  std::map<std::uint64_t, ExportCall> export_calls;
  std::map<std::uint64_t, Export> exports;  // omits exports of a state that is known to be corrupt
  std::map<std::uint64_t, std::vector<std::string>> status_answers;  // the expected messages of status calls
  std::map<std::uint64_t, LogIndex> watches;                         // the log index at which each watch began
};

}  // namespace metasrv::sim
