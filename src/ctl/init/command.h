#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "ctl/offline/backup_commands/configured_member.h"
#include "ctl/offline/terminal/terminal.h"

// The commands that work on the configuration files of nodes (metactl.md §4.1).
namespace metasrv::ctl {

// The systemd unit of the package starts the node with this file.
inline constexpr const char* kPackagedConfig = "/etc/databend/databend-meta.toml";

// `hosts`, `adopt`, `remove`, `renew`, `new_ca` and `new_secret` exclude each other.
struct InitCommand {
  std::vector<std::string> hosts;
  std::string directory = "meta-cluster";
  std::optional<std::string> name = {};
  std::optional<std::string> backup_url = {};
  std::optional<std::string> s3_credentials = {};  // the path of a credentials file on this machine
  std::vector<std::string> adopt = {};             // the members' configuration files
  std::optional<std::string> remove = {};          // the host to take out of the folder
  bool renew = false;
  bool new_ca = false;
  std::optional<std::string> new_secret = {};  // the name of a file
  bool json = false;
};

struct RaftDirCommand {
  std::string config_file = kPackagedConfig;
  bool json = false;
};

// Requires: the umask keeps new files private.
[[nodiscard]] CommandResult Execute(const InitCommand& command, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const RaftDirCommand& command, const Terminal& terminal);

// Returns the members that these configuration files describe, for `restore --members`.
[[nodiscard]] std::expected<std::vector<ConfiguredMember>, std::string> ReadConfiguredMembers(
    const std::vector<std::string>& paths, io::FileSystem& files);

}  // namespace metasrv::ctl
