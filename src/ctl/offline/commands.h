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
#include "ctl/offline/offline.h"
#include "ctl/offline/restore_source.h"
#include "ctl/offline/terminal.h"

// The subcommands that write data directories and backup files (metactl.md §4).
namespace metasrv::ctl {

// An archive, and the point of it to read (metactl.md §4.20).
struct ArchiveSource {
  std::string url = {};  // empty: none
  std::optional<std::string> to_time = {};
  std::optional<std::uint64_t> to_index = {};
  std::optional<std::string> history = {};
  std::optional<std::string> key_file = {};
  std::optional<std::string> temp_dir = {};
  bool ignore_state_hash = false;
};

struct ExportCommand {
  std::string grpc_address;
  std::optional<std::string> raft_dir;  // set: from this directory instead of a running node
  std::optional<std::uint64_t> chunk_size;
  std::string db;  // file to write; empty: standard output
  std::uint64_t id = 0;
  bool require_confirmed = false;
  bool allow_stale = false;
  ArchiveSource from = {};
  bool json = false;
  bool salvage = false;  // of `raft_dir`: all that is readable, even if that is not everything
};
struct ImportCommand {
  std::string raft_dir;
  std::string db;  // file to read; empty: standard input
  std::vector<std::string> initial_cluster;
  std::uint64_t id = 0;
};
struct RestoreCommand {
  std::string db;  // file to read; empty: standard input
  std::vector<std::string> initial_cluster;
  std::vector<std::string> raft_dirs;        // "<id>=<directory>" of each node to prepare, or ...
  std::optional<std::string> raft_dir_root;  // ... below which every member gets "meta<id>"
  bool overwrite = false;
  bool allow_incomplete = false;
  std::optional<std::uint64_t> bump_seq;
  ArchiveSource from = {};
  bool json = false;
};

// An error is the text after "Error: ".
using CommandResult = std::expected<void, std::string>;

using OpenedRestoreSource = std::expected<std::unique_ptr<RestoreSource>, std::string>;

// The directories to prepare, by node.
using Directories = std::map<NodeId, std::string>;

struct Restored {
  backup::ImportReport report;
  backup::NewCluster cluster;
  Directories directories;
  std::unique_ptr<RestoreSource> source;
};

// For `restore --db`. The arguments outlive the result.
[[nodiscard]] OpenedRestoreSource OpenFileSource(const RestoreCommand& command, const Terminal& terminal);
// Calls `open_source` once the command's members and directories are known to be valid.
[[nodiscard]] std::expected<Restored, std::string> RestoreCluster(
    const RestoreCommand& command, const OpenDirectory& open_directory,
    const std::function<OpenedRestoreSource()>& open_source, const Terminal& terminal);
[[nodiscard]] CommandResult ExportFromDirectory(const ExportCommand& command, const OpenDirectory& open_directory,
                                                const Terminal& terminal);
[[nodiscard]] CommandResult ImportIntoDirectory(const ImportCommand& command, const OpenDirectory& open_directory,
                                                const Terminal& terminal);

}  // namespace metasrv::ctl
