#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "io/file_system.h"

namespace metasrv::ctl {

// A node's subfolder in the cluster folder mirrors this directory of the node's machine.
inline constexpr std::string_view kEtcDirectory = "/etc/databend/";

// Returns the path, on a node's machine, of a credentials file that `init` has created.
[[nodiscard]] std::string SecurityPath(const std::string& name);
// Returns `path` relative to kEtcDirectory, or nullopt if it is outside that directory.
[[nodiscard]] std::optional<std::string> RelativeToEtc(const std::string& path);

// One member's configuration file, as the node's own parser understands it. The files that it names are on the
// member's machine, so `settings` lacks the secrets in them.
struct NodeConfig {
  std::string bytes;  // the file's content in its original encoding
  std::string text;   // the content as UTF-8
  config::Config settings;
  std::string name = {};  // the name of the member's folder below `nodes`

  [[nodiscard]] std::uint64_t id() const { return settings.raft.id; }
  [[nodiscard]] Endpoint raft_address() const;
  [[nodiscard]] Endpoint client_address() const;
  // Returns the hosts under which peers and clients dial the node, without brackets.
  [[nodiscard]] std::vector<std::string> Hosts() const;
  // Returns the paths of the certificates, keys and secrets that the node reads, including those in the archive's URL.
  [[nodiscard]] std::vector<std::string> Files() const;
  // Returns this configuration with the text `edited`. Requires: `edited` is a valid configuration.
  [[nodiscard]] NodeConfig WithEditedText(const std::string& edited) const;
};

// The errors of both functions name `path`.
[[nodiscard]] std::expected<NodeConfig, std::string> ParseNodeConfig(std::string bytes, const std::string& path);
[[nodiscard]] std::expected<NodeConfig, std::string> ReadNodeConfig(io::FileSystem& files, const std::string& path);

// Reads the configuration files of one cluster in the given order, and names each member after its host. Members that
// share a host are named HOST-PORT.
// Errors: also if a file advertises no host, or if two members have the same id or address.
[[nodiscard]] std::expected<std::vector<NodeConfig>, std::string> ReadMemberConfigs(
    io::FileSystem& files, const std::vector<std::string>& paths);

// These return TOML lists of all members: their raft addresses for `join`, and their client addresses for `endpoints`.
[[nodiscard]] std::string JoinList(const std::vector<NodeConfig>& members);
[[nodiscard]] std::string EndpointList(const std::vector<NodeConfig>& members);

}  // namespace metasrv::ctl
