#pragma once

#include <array>
#include <string>
#include <vector>

#include "common/time.h"
#include "ctl/init/cluster_folder.h"

// The secrets and certificates in a cluster folder. A member's copies are in its folder `security`.
namespace metasrv::ctl {

inline constexpr const char* kS3CredentialsFile = "s3-credentials";
// `init` draws these at random, and all members have the same ones.
inline constexpr std::array kSecretFiles = {"raft.secret", "admin.secret", "query.secret", "monitor.secret",
                                            "backup.key"};

// Creates the secrets and the CA at the top level, as far as they are absent.
[[nodiscard]] CommandResult CreateSharedCredentials(const ClusterFolder& folder, const std::string& cluster_name,
                                                    WallMillis now);

// Gives `node` each file of `init` that its configuration names and its folder lacks: a copy of a shared one, or a key
// and a certificate of its own.
[[nodiscard]] CommandResult ProvideCredentials(const ClusterFolder& folder, const NodeConfig& node, WallMillis now);

// Gives each member the current ca.crt and a new certificate. The member's key stays, so that a running node never
// sees a certificate and a key that do not match.
[[nodiscard]] CommandResult RenewCertificates(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                                              WallMillis now);

// Makes a new CA the issuer, and writes it to new-ca.crt. Each ca.crt then holds both CAs, because the members'
// certificates are still from the old one.
[[nodiscard]] CommandResult ReplaceAuthority(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                                             WallMillis now);

}  // namespace metasrv::ctl
