#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ctl/init/cluster_folder.h"

// Writes the files with which clients reach the members: the operator's context, and the `[meta]` table for query
// nodes.
namespace metasrv::ctl {

inline constexpr const char* kContextFile = "context.toml";
inline constexpr const char* kQueryFile = "query.toml";
// The operator supplies this file if the client ports have certificates from a CA other than that of `init`.
inline constexpr const char* kOwnCaFile = "api-ca.crt";
inline constexpr const char* kAdminTokenFile = "admin.token";

struct ConfiguredLogin {
  std::string user;
  std::optional<std::string> password;       // set if the configuration contains the password itself
  std::optional<std::string> password_file;  // otherwise, the path of the password's file on the node
  bool may_write = true;

  // Returns the file at the top level of the cluster folder that holds the password.
  [[nodiscard]] std::string SharedFile() const;

  friend bool operator==(const ConfiguredLogin&, const ConfiguredLogin&) = default;
};
[[nodiscard]] std::vector<ConfiguredLogin> LoginsIn(const NodeConfig& node);

// Returns the first admin token that all members with tokens accept.
[[nodiscard]] std::optional<std::string> CommonAdminToken(const std::vector<NodeConfig>& members);

// Returns the name of an archive key at the top level of the cluster folder: backup.key, then backup-2.key and so on.
// `number` counts from 1.
[[nodiscard]] std::string ArchiveKeyFile(int number);

struct ContextFile {
  std::string text;
  std::vector<std::string> needs;  // the CA file and the password file that `text` names
};
// Returns a context that reaches all `members` as they are configured. Other keys of an existing context are kept.
[[nodiscard]] std::expected<ContextFile, std::string> ContextFor(const ClusterFolder& folder,
                                                                 const std::vector<NodeConfig>& members);

// Writes query.toml. It keeps or follows its login, or else asks the operator to fill one in. It names the CA of `init`
// only if the members use it.
[[nodiscard]] CommandResult WriteQueryFile(const ClusterFolder& folder, const std::vector<NodeConfig>& members);

// Updates only the endpoints in context.toml and query.toml. A file that is absent is written in full.
[[nodiscard]] CommandResult UpdateEndpoints(const ClusterFolder& folder, const std::vector<NodeConfig>& members);

}  // namespace metasrv::ctl
