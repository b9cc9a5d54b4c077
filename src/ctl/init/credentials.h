#pragma once

#include <array>
#include <string>
#include <vector>

#include "common/time.h"
#include "ctl/init/cluster_folder.h"

// Creates the secrets and certificates in a cluster folder. Each member has its copies in its subfolder `security`.
namespace metasrv::ctl {

inline constexpr const char* kS3CredentialsFile = "s3-credentials";
// `init` fills these files with random secrets, which all members share.
inline constexpr std::array kSecretFiles = {"raft.secret", "admin.secret", "query.secret", "monitor.secret",
                                            "backup.key"};

// Creates those of the secrets and the CA that are absent at the top level of the folder.
[[nodiscard]] CommandResult CreateSharedCredentials(const ClusterFolder& folder, const std::string& cluster_name,
                                                    WallMillis now);

// Adds the files of `init` that the configuration of `node` names and its folder lacks: copies of the shared files, and
// the node's own key and certificate.
[[nodiscard]] CommandResult ProvideCredentials(const ClusterFolder& folder, const NodeConfig& node, WallMillis now);

// Writes a new random secret to the file `name`, at the top level and for each member.
[[nodiscard]] CommandResult ReplaceSecret(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                                          const std::string& name);

// Gives each member the current ca.crt and a new certificate. The member's key stays, so that a running node never
// sees a certificate and a key that do not match.
[[nodiscard]] CommandResult RenewCertificates(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                                              WallMillis now);

// Makes a new CA the issuer, and writes it to new-ca.crt. Each ca.crt then holds both CAs, because the members'
// certificates are still from the old one.
[[nodiscard]] CommandResult ReplaceAuthority(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                                             WallMillis now);

}  // namespace metasrv::ctl
