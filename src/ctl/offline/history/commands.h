#pragma once

#include <optional>
#include <string>

#include "ctl/offline/catalog/object_filter.h"
#include "ctl/offline/history/live_cluster.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"

// The commands that read a cluster's past: `history`, `diff`, `get --at` and `undo` (history.md).
namespace metasrv::ctl {

// The options that these commands share: where they read the past, and whether they show secrets.
struct TimelineSource {
  SourceOptions from = {};  // its target point is unused
  bool show_secrets = false;
  std::string cluster_address = {};  // a node of the cluster whose past is meant; may be empty
};

struct HistoryCommand {
  TimelineSource source;
  std::optional<std::string> key;  // if unset, all keys with `prefix` are shown
  std::optional<std::string> prefix;
  std::optional<std::string> since;
  std::optional<std::string> until;
  bool json = false;
  ObjectFilter object = {};
  bool only_deletions = false;
  bool is_brief = false;  // The text has one line for each statement.
};

struct DiffCommand {
  TimelineSource source;
  std::string from;
  std::optional<std::string> to;
  std::string prefix;
  bool json = false;
  ObjectFilter object = {};
};

struct GetAtCommand {
  TimelineSource source;
  std::string key;
  std::string at;
  bool json = false;
};

// Selects which writes `undo` reverts within the chosen entries. An empty field matches everything.
struct UndoFilter {
  std::string query = {};
  std::string client = {};  // "host" or "host:port"
  std::string login = {};
  std::string prefix = {};
  ObjectFilter object = {};  // selects whole entries, so that a transaction is never reverted in part
};

struct UndoCommand {
  std::string grpc_address = {};
  TimelineSource source = {};
  std::string entries = {};  // "INDEX" or "FROM..TO"; empty means all entries
  UndoFilter filter = {};
  bool apply = false;
  bool in_steps = false;  // the undo may take several transactions, and is then not atomic
  bool any_cluster = false;
  bool json = false;
};

// Returns the record that the key had at the point of the command, or nullopt if it had none.
[[nodiscard]] std::expected<std::optional<meta::SeqV>, std::string> ReadPastRecord(const GetAtCommand& command,
                                                                                   const Backends& backends,
                                                                                   const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const HistoryCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const DiffCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const GetAtCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Undo(const UndoCommand& command, LiveCluster& cluster, const Backends& backends,
                                 const Terminal& terminal);

}  // namespace metasrv::ctl
