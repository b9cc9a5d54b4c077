#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "io/file_system.h"
#include "server/config/config.h"

namespace metasrv::ctl {

// A node's folder in the cluster folder mirrors this directory of its machine.
inline constexpr std::string_view kEtcDirectory = "/etc/databend/";

// Returns the path on a node of a file that `init` has made.
[[nodiscard]] std::string SecurityPath(const std::string& name);
// Returns `path` relative to kEtcDirectory, or none if it lies elsewhere.
[[nodiscard]] std::optional<std::string> BelowEtc(const std::string& path);

// One member's configuration file, as the node's own parser understands it. The files that it names are on the
// member's machine, so `settings` lacks the secrets in them.
struct NodeConfig {
  std::string bytes;  // as the file was saved
  std::string text;   // as UTF-8
  server::Config settings;
  std::string name = {};  // of the member's folder below `nodes`

  [[nodiscard]] std::uint64_t id() const { return settings.raft.id; }
  [[nodiscard]] Endpoint raft_address() const;
  [[nodiscard]] Endpoint client_address() const;
  // Returns the hosts under which peers and clients dial the node, without brackets.
  [[nodiscard]] std::vector<std::string> Hosts() const;
  // Returns the certificates, keys and secrets that the node reads, including those of the archive's URL.
  [[nodiscard]] std::vector<std::string> Files() const;
  // Requires: `edited` is this file with valid changes.
  [[nodiscard]] NodeConfig With(const std::string& edited) const;
};

// Errors name `path`.
[[nodiscard]] std::expected<NodeConfig, std::string> ParseNodeConfig(std::string bytes, const std::string& path);
[[nodiscard]] std::expected<NodeConfig, std::string> ReadNodeConfig(io::FileSystem& files, const std::string& path);

// Reads the files of one cluster in the order given, and names each member by its host. Members that share a host are
// named HOST-PORT. Errors: also for a file that advertises no host, and for two members with one id or address.
[[nodiscard]] std::expected<std::vector<NodeConfig>, std::string> ReadMemberConfigs(
    io::FileSystem& files, const std::vector<std::string>& paths);

// Return TOML lists: the `join` that names all members, and the `endpoints` of their clients.
[[nodiscard]] std::string JoinList(const std::vector<NodeConfig>& members);
[[nodiscard]] std::string EndpointList(const std::vector<NodeConfig>& members);

}  // namespace metasrv::ctl
