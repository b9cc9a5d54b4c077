#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/access_flags.h"
#include "client/context.h"
#include "ctl/archive/commands.h"
#include "ctl/backup/commands.h"
#include "ctl/cluster/via.h"
#include "ctl/history/commands.h"
#include "ctl/init/command.h"
#include "ctl/kv/commands.h"
#include "ctl/members/commands.h"
#include "ctl/sizes/command.h"
#include "ctl/tenant/command.h"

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
struct DumpLogCommand {
  std::string raft_dir;
  bool decode_values = false;
  bool raw = false;
  bool json = false;
};

using Command =
    std::variant<StatusCommand, ListCommand, DeleteCommand, TopCommand, GetCommand, UpsertCommand, WatchCommand,
                 MemberListCommand, KeysLayoutCommand, ExportCommand, ImportCommand, RestoreCommand, VerifyCommand,
                 FilterTenantCommand, TransferLeaderCommand, TriggerSnapshotCommand, ConfirmMoveCommand,
                 SetFeatureCommand, ListFeaturesCommand, MetricsCommand, BenchConnectionsCommand, LuaCommand,
                 DumpLogCommand, BackupStatusCommand, BackupVerifyCommand, BackupPruneCommand, BackupNowCommand,
                 HistoryCommand, DiffCommand, UndoCommand, InitCommand, KvGetCommand, KvPutCommand, KvListCommand,
                 KvDeleteCommand, KvWatchCommand, ListMembersCommand, RemoveMemberCommand, ForceQuorumCommand,
                 CanStopCommand, WaitReadyCommand, RaftDirCommand, BugReportCommand, SizesCommand>;

// The command line asked for a text instead of an action: help, version or a usage error.
struct Message {
  int exit_code = 0;  // 0: `text` belongs on standard output; 2: on standard error
  std::string text;
};

struct Invocation {
  Command command;
  client::AccessFlags access = {};
  bool names_address = false;              // the command line has an address of a node
  std::vector<std::string> warnings = {};  // about what was given, and has no effect
};

// The value of --context in the arguments after the program's name, also if they are wrong otherwise.
[[nodiscard]] std::optional<std::string> ContextFileIn(std::vector<std::string> arguments);

// Reads those arguments in both forms: subcommands (§4) and the flag-only form of old (§3), for which alone
// METASRV_GRPC_API_ADDRESS (`address_from_environment`) counts. `context` supplies defaults.
[[nodiscard]] std::expected<Invocation, Message> ParseCommandLine(
    std::vector<std::string> arguments, const std::optional<std::string>& address_from_environment,
    const client::Context& context = {});

}  // namespace metasrv::ctl
