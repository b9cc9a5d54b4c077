#pragma once

#include <optional>
#include <string>

#include "ctl/history/live_cluster.h"
#include "ctl/sources/backends.h"
#include "ctl/sources/options.h"
#include "ctl/terminal/terminal.h"

// The commands over a cluster's past (history.md).
namespace metasrv::ctl {

// Where they read it, and what they show.
struct TimelineSource {
  SourceOptions from = {};  // without a point
  bool show_secrets = false;
  std::string cluster_address = {};  // of a node of the cluster whose past is meant; empty: none
};

struct HistoryCommand {
  TimelineSource source;
  std::optional<std::string> key;  // none: all keys with `prefix`
  std::string prefix;
  std::optional<std::string> since;
  std::optional<std::string> until;
  bool json = false;
};

struct DiffCommand {
  TimelineSource source;
  std::string from;
  std::optional<std::string> to;
  std::string prefix;
  bool json = false;
};

struct GetAtCommand {
  TimelineSource source;
  std::string key;
  std::string at;
  bool json = false;
};

// Which writes of some entries to revert. An empty member matches all.
struct UndoFilter {
  std::string query = {};
  std::string client = {};  // "host" or "host:port"
  std::string login = {};
  std::string prefix = {};
};

struct UndoCommand {
  std::string grpc_address = {};
  TimelineSource source = {};
  std::string entries = {};  // "INDEX" or "FROM..TO"; empty: all
  UndoFilter filter = {};
  bool apply = false;
  bool in_steps = false;
  bool any_cluster = false;
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const HistoryCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const DiffCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const GetAtCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Undo(const UndoCommand& command, LiveCluster& cluster, const Backends& backends,
                                 const Terminal& terminal);

}  // namespace metasrv::ctl
