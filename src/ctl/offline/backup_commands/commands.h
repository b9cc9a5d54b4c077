#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "ctl/offline/backup_commands/configured_member.h"
#include "ctl/offline/backup_commands/restore_source.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"

// The subcommands that write data directories and backup files (metactl.md §4 to §6).
namespace metasrv::ctl {

struct ExportCommand {
  std::string grpc_address;
  std::optional<std::string> raft_dir;  // if set, export this directory instead of a running node
  std::optional<std::uint64_t> chunk_size;
  std::string db;  // file to write; empty: standard output
  std::uint64_t id = 0;
  bool require_confirmed = false;
  bool allow_stale = false;
  SourceOptions from = {};
  bool json = false;
  bool salvage = false;  // export what is readable in `raft_dir`, even if it is incomplete
};
struct ImportCommand {
  std::string raft_dir;
  std::string db;  // file to read; empty: standard input
  std::vector<std::string> initial_cluster;
  std::uint64_t id = 0;
  bool allow_incomplete = false;
  bool json = false;
};
struct RestoreCommand {
  std::string db;  // file to read; empty: standard input
  std::vector<std::string> initial_cluster;
  std::vector<std::string> raft_dirs;  // "<id>=<directory>" for each node to prepare
  // An alternative to `raft_dirs`: each member gets a folder below this directory, named "meta<id>" or as in `members`.
  std::optional<std::string> raft_dir_root;
  bool overwrite = false;
  bool allow_incomplete = false;
  std::optional<std::uint64_t> bump_seq;
  SourceOptions from = {};
  bool json = false;
  // The members' configuration files, an alternative to `initial_cluster`. This library cannot use the server's
  // configuration parser, so the caller parses the files into `members`.
  std::vector<std::string> member_files = {};
  std::vector<ConfiguredMember> members = {};
};

struct VerifyCommand {
  std::string db;                         // file to read; empty: standard input
  std::optional<std::string> state_hash;  // if set, the state hash that the backup must have
  bool json = false;
  SourceOptions from = {};
};

using OpenedRestoreSource = std::expected<std::unique_ptr<RestoreSource>, std::string>;

// The directories to prepare, by node.
using Directories = std::map<NodeId, std::string>;

// The outcome of a successful `restore`, for ReportRestore.
struct Restored {
  backup::ImportReport report;
  backup::NewCluster cluster;
  Directories directories;
  std::unique_ptr<RestoreSource> source;
  std::uint64_t table_count = 0;  // Databend's tables and views, without the dropped ones
};

// Open the source of `restore --db` and of `restore --from`, respectively. The arguments must outlive the result.
[[nodiscard]] OpenedRestoreSource OpenFileSource(const RestoreCommand& command, const Terminal& terminal);
[[nodiscard]] OpenedRestoreSource OpenPointSource(const RestoreCommand& command, const std::string& temp_dir,
                                                  const Backends& backends, const Terminal& terminal);
// `restore --members` records the new cluster's id in its --raft-dir-root, for `wait-ready --restored`.
[[nodiscard]] CommandResult WriteRestoredCluster(io::FileSystem& files, const std::string& root, ClusterId cluster);
[[nodiscard]] std::expected<ClusterId, std::string> ReadRestoredCluster(io::FileSystem& files, const std::string& root);
// Prints what was restored, and the operator's next steps.
void ReportRestore(const RestoreCommand& command, const Restored& restored, const Terminal& terminal);

[[nodiscard]] CommandResult Execute(const RestoreCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const VerifyCommand& command, const Backends& backends, const Terminal& terminal);
[[nodiscard]] CommandResult ExportFromPoint(const ExportCommand& command, const Backends& backends,
                                            const Terminal& terminal);
[[nodiscard]] CommandResult ExportFromDirectory(const ExportCommand& command, const OpenDirectory& open_directory,
                                                const Terminal& terminal);
[[nodiscard]] CommandResult ImportIntoDirectory(const ImportCommand& command, const OpenDirectory& open_directory,
                                                const Terminal& terminal);

}  // namespace metasrv::ctl
