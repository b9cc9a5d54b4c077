#pragma once

#include <expected>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/access_flags.h"
#include "client/context.h"
#include "ctl/init/command.h"
#include "ctl/offline/archive_commands/commands.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/dump/commands.h"
#include "ctl/offline/history/commands.h"
#include "ctl/offline/tenant/command.h"
#include "ctl/online/commands.h"
#include "ctl/online/kv/commands.h"
#include "ctl/online/members/commands.h"
#include "ctl/online/sizes/command.h"

namespace metasrv::ctl {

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
