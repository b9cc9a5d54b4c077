#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ctl/offline/history/commands.h"
#include "ctl/offline/terminal/terminal.h"
#include "ctl/online/cluster/choice.h"

// The `kv` commands, for interactive work with keys (metactl.md §5.1). In each Execute function, `node` is the node
// that ChooseNode has selected from `grpc_address`.
namespace metasrv::ctl {

struct KvGetCommand {
  std::string grpc_address;
  std::string key;
  bool raw = false;
  bool json = false;
  std::optional<std::string> at = {};  // if set, the record comes from `source` instead of a node
  TimelineSource source = {};
};
struct KvPutCommand {
  std::string grpc_address;
  std::string key;
  std::optional<std::string> value;  // if unset, the value is read from standard input
  std::optional<std::string> ttl;    // a duration such as "30s"
  std::optional<std::uint64_t> if_seq;
  bool json = false;
};
struct KvListCommand {
  std::string grpc_address;
  std::string prefix;
  std::optional<std::uint64_t> limit;
  bool keys_only = false;
  bool json = false;
};
struct KvDeleteCommand {
  std::string grpc_address;
  std::string key;
  bool is_prefix = false;
  std::optional<std::uint64_t> if_seq;
  bool yes = false;
  bool json = false;
};
struct KvWatchCommand {
  std::string grpc_address;
  std::string prefix;
  bool initial = false;
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const KvGetCommand& command, const Probe& node, const Terminal& terminal);
// Requires: `command.at` is set.
[[nodiscard]] CommandResult GetFromPast(const KvGetCommand& command, const Backends& backends,
                                        const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const KvPutCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const KvListCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const KvDeleteCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const KvWatchCommand& command, const Probe& node, const Terminal& terminal);

}  // namespace metasrv::ctl
