#pragma once

#include <google/protobuf/arena.h>

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "backup/restore/source.h"
#include "log.pb.h"

namespace metasrv::restore {

// A chunk whose commands are parsed, so that the thread that applies them need not do it.
struct ParsedLog {
  Chunk content;
  // The state machine would stop the process at these, or skip their unknown operations.
  std::vector<LogId> unknown_commands = {};
  std::unique_ptr<google::protobuf::Arena> arena = {};  // owns `commands`
  std::vector<pb::Command*> commands = {};              // of each entry; null: it has none, or is not parsed
};

[[nodiscard]] ParsedLog ParseCommands(Chunk content);

// The keys in the conditions and operations of all branches, for prefetching. A command may touch further records:
// those below a prefix, and those that expire.
[[nodiscard]] std::vector<std::string_view> KeysNamedBy(std::span<pb::Command* const> commands);

}  // namespace metasrv::restore
