#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ctl/init/cluster_folder.h"

// The files with which clients reach the members: the operator's context, and the table for the query nodes.
namespace metasrv::ctl {

inline constexpr const char* kContextFile = "context.toml";
inline constexpr const char* kQueryFile = "query.toml";
// The operator supplies this file if the client ports have certificates of another CA than that of `init`.
inline constexpr const char* kOwnCaFile = "api-ca.crt";

struct ConfiguredLogin {
  std::string user;
  std::optional<std::string> password;       // if the configuration holds it
  std::optional<std::string> password_file;  // otherwise, on the node
  bool may_write = true;

  // Returns the file at the top level of the cluster folder that holds the password.
  [[nodiscard]] std::string SharedFile() const;

  friend bool operator==(const ConfiguredLogin&, const ConfiguredLogin&) = default;
};
[[nodiscard]] std::vector<ConfiguredLogin> LoginsIn(const NodeConfig& node);

// The top level keeps every key of the archive: backup.key, then backup-2.key and so on. `number` counts from 1.
[[nodiscard]] std::string ArchiveKeyFile(int number);

struct ContextFile {
  std::string text;
  std::vector<std::string> needs;  // the CA and the password file that it names
};
// Returns the context that reaches all `members` as they are configured. The folder's context keeps its other keys.
[[nodiscard]] std::expected<ContextFile, std::string> ContextFor(const ClusterFolder& folder,
                                                                 const std::vector<NodeConfig>& members);

// Writes query.toml with the login and the TLS of `init`, as far as the members have them.
[[nodiscard]] CommandResult WriteQueryFile(const ClusterFolder& folder, const std::vector<NodeConfig>& members);

// Changes only the endpoints of both files, and writes a file that is absent.
[[nodiscard]] CommandResult UpdateEndpoints(const ClusterFolder& folder, const std::vector<NodeConfig>& members);

}  // namespace metasrv::ctl
