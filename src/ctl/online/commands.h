#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/history/commands.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/terminal/terminal.h"
#include "ctl/online/cluster/via.h"

namespace metasrv::ctl {

// One struct per subcommand (metactl.md §2). A `grpc_address` is a list of "host:port" with commas, until the dispatch
// has chosen one of them. `json`: results are written as result_json.h says.

struct StatusCommand {
  std::string grpc_address;
  bool json = false;
  bool check = false;
};
struct GetCommand {
  std::string grpc_address;
  std::string key;
  bool decode = false;  // the value as text instead of the record
  bool json = false;
  std::optional<std::string> at = {};  // set: from `source` instead of a node
  TimelineSource source = {};
};
struct UpsertCommand {
  std::string grpc_address;
  std::string key;
  std::string value;
  bool json = false;
};
struct ListCommand {
  std::string grpc_address;
  std::string prefix;
  bool decode = false;  // each value as text, too
  bool json = false;
};
struct DeleteCommand {
  std::string grpc_address;
  std::string key;
  bool json = false;
};
struct WatchCommand {
  std::string grpc_address;
  std::string prefix;
  bool decode = false;  // each new value as text, too
  bool json = false;
};
struct MemberListCommand {
  std::string grpc_address;
  bool json = false;
};
struct KeysLayoutCommand {
  std::string grpc_address;
  std::optional<std::uint32_t> depth;
  bool json = false;
  bool live = false;
  bool bytes = false;
};
struct TransferLeaderCommand {
  Via via;
  std::optional<std::uint64_t> to;
  bool json = false;
  bool relays = false;  // a follower may pass the request on, which upstream's does not
};
struct TriggerSnapshotCommand {
  Via via;
  bool json = false;
  // Upstream's default for this command is not the default port of a node. If `via` is that default, this is the other.
  std::optional<Address> fallback = {};
};
struct BackupNowCommand {
  Via via;
  std::string timeout = "1h";
  bool json = false;
};
struct ConfirmMoveCommand {
  Via via;  // one node: the confirmation is about that node
  bool json = false;
};
struct SetFeatureCommand {
  Via via;
  std::string feature;
  bool enable = false;
  bool json = false;
  bool relays = false;  // as for a transfer
};
struct ListFeaturesCommand {
  Via via;
  bool json = false;
};
struct MetricsCommand {
  Via via;
  bool json = false;
};
struct BugReportCommand {
  Via via;
  std::optional<std::string> file = {};
  bool json = false;
};
struct TopCommand {
  Via via;
  bool once = false;  // no live view, even in a terminal
  bool json = false;
  std::string client_port = {};  // that of the chosen node; empty if the tool has reached only its admin port
};
struct BenchConnectionsCommand {
  std::string grpc_address;
  std::uint64_t count = 10'000;
};
struct LuaCommand {
  struct Source {
    bool is_file = false;
    std::string text;  // path or code
  };
  std::vector<Source> sources;  // in the order of the command line; none: standard input is the script
};

// One function per subcommand (metactl.md §4 to §6); the folders of the offline commands declare theirs.
// Returns the exit status.
[[nodiscard]] std::expected<int, std::string> ShowStatus(const StatusCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const GetCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const UpsertCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const ListCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const DeleteCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const WatchCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const MemberListCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const KeysLayoutCommand& command, const Terminal& terminal);

// Returns the exit status.
[[nodiscard]] std::expected<int, std::string> TransferLeader(const TransferLeaderCommand& command,
                                                             const std::string& admin_address, const Backends& backends,
                                                             const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const TriggerSnapshotCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const BackupNowCommand& command, const std::string& admin_address,
                                    const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const ConfirmMoveCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const SetFeatureCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const ListFeaturesCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const MetricsCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const BugReportCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const TopCommand& command, const std::string& admin_address,
                                    const Terminal& terminal);

[[nodiscard]] CommandResult Execute(const BenchConnectionsCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const LuaCommand& command, const Terminal& terminal);

[[nodiscard]] CommandResult Execute(const UndoCommand& command, const Backends& backends, const Terminal& terminal);
// Sets the cluster of `source`, and its last entry, if the operator has named a node. Warns if that does not answer.
void AskForCluster(TimelineSource& source, const Terminal& terminal);
// Exports the node at `command.grpc_address`, or else the first member among `endpoints` that begins an export.
[[nodiscard]] CommandResult ExportFromServer(ExportCommand command, const std::string& endpoints,
                                             const Terminal& terminal);

}  // namespace metasrv::ctl
