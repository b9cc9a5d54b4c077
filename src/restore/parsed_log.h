#pragma once

#include <google/protobuf/arena.h>

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "log.pb.h"
#include "restore/source.h"

namespace metasrv::restore {

// A chunk whose commands are parsed, so that the thread that applies them need not do it.
struct ParsedLog {
  Chunk content;
  // The entries whose commands this version does not know. The state machine would abort the process at them, or skip
  // their unknown operations.
  std::vector<LogId> unknown_commands = {};
  std::unique_ptr<google::protobuf::Arena> arena = {};  // owns `commands`
  std::vector<pb::Command*> commands = {};  // one per entry; null if the entry has no command, or it was not parsed
};

[[nodiscard]] ParsedLog ParseCommands(Chunk content);

// Returns the keys in the conditions and operations of all branches, for prefetching. A command may also touch other
// records: those under a prefix, and those that expire.
[[nodiscard]] std::vector<std::string_view> KeysNamedBy(std::span<pb::Command* const> commands);

}  // namespace metasrv::restore
