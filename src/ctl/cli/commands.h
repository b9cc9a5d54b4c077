#pragma once

#include "ctl/backup/commands.h"
#include "ctl/cli/command_line.h"
#include "ctl/cli/run.h"

namespace metasrv::ctl {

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

[[nodiscard]] CommandResult Execute(const TransferLeaderCommand& command, const std::string& admin_address,
                                    const Backends& backends, const Terminal& terminal);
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
[[nodiscard]] CommandResult DumpLog(const DumpLogCommand& command, const OpenDirectory& open_directory,
                                    const Terminal& terminal);

[[nodiscard]] CommandResult Execute(const UndoCommand& command, const Backends& backends, const Terminal& terminal);
// Sets the cluster of `source`, and its last entry, if the operator has named a node. Warns if that does not answer.
void AskForCluster(TimelineSource& source, const Terminal& terminal);
// Exports the node at `command.grpc_address`, or else the first member among `endpoints` that begins an export.
[[nodiscard]] CommandResult ExportFromServer(ExportCommand command, const std::string& endpoints,
                                             const Terminal& terminal);

}  // namespace metasrv::ctl
