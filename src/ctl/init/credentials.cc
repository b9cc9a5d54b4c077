#include "ctl/init/credentials.h"

#include <algorithm>

#include "common/result.h"
#include "io/text_encoding.h"

namespace metasrv::ctl {
namespace {

std::string MemberFilePath(const NodeConfig& node, const std::string& name) {
  return ClusterFolder::NameIn(node, "security/" + name);
}

bool Uses(const NodeConfig& node, const std::string& name) {
  return std::ranges::count(node.Files(), SecurityPath(name)) > 0;
}

// Decodes the file, because an editor or a copy through Windows may have changed its encoding.
pki::Text ReadPem(const ClusterFolder& folder, const std::string& name) {
  ASSIGN_OR_RETURN(const std::string bytes, folder.Read(name));
  auto text = io::DecodeText(bytes);
  if (!text) return std::unexpected(folder.PathOf(name) + ": " + text.error());
  return text;
}

pki::Text Issue(const ClusterFolder& folder, const NodeConfig& node, WallMillis now) {
  ASSIGN_OR_RETURN(const bool has_key, folder.Has("ca.key"));
  if (!has_key) {
    return std::unexpected(folder.PathOf("ca.key") + " is missing, so no certificate can be issued: put it back, or " +
                           "replace the CA as \"Renew certificates\" in the manual describes");
  }
  pki::Authority authority;
  ASSIGN_OR_RETURN(authority.certificate, ReadPem(folder, "ca.crt"));
  ASSIGN_OR_RETURN(authority.key, ReadPem(folder, "ca.key"));
  ASSIGN_OR_RETURN(const std::string key, ReadPem(folder, MemberFilePath(node, "node.key")));
  return pki::IssueCertificate(authority, node.Hosts(), key, now);
}

// Returns the members that use a certificate from `init`. The others have one from the operator's own CA, or none.
std::expected<std::vector<NodeConfig>, std::string> WithIssuedCertificates(const ClusterFolder& folder,
                                                                           std::vector<NodeConfig> members) {
  std::erase_if(members, [](const NodeConfig& node) { return !Uses(node, "node.crt"); });
  if (!members.empty()) return members;
  return std::unexpected("no member in " + folder.root() + " uses a certificate of `init`: renew yours with your own " +
                         "CA, or follow \"Secure a running cluster\" in the manual");
}

}  // namespace

CommandResult CreateSharedCredentials(const ClusterFolder& folder, const std::string& cluster_name, WallMillis now) {
  for (const char* name : kSecretFiles) RETURN_IF_ERROR(folder.WriteIfAbsent(name, pki::NewSecret));
  return folder.WriteIfAbsent("ca.crt", [&]() -> pki::Text {
    RETURN_IF_ERROR(folder.WriteIfAbsent("ca.key", pki::NewKey));
    ASSIGN_OR_RETURN(const std::string key, ReadPem(folder, "ca.key"));
    return pki::NewAuthority(cluster_name, key, now);
  });
}

CommandResult ProvideCredentials(const ClusterFolder& folder, const NodeConfig& node, WallMillis now) {
  std::vector<std::string> shared(kSecretFiles.begin(), kSecretFiles.end());
  shared.insert(shared.end(), {"ca.crt", kS3CredentialsFile});
  for (const std::string& name : shared) {
    ASSIGN_OR_RETURN(const bool exists, folder.Has(name));
    // backup.key is always copied, so that it is there if the operator completes the [backup] table later.
    if (exists && (Uses(node, name) || name == "backup.key"))
      RETURN_IF_ERROR(folder.WriteIfAbsent(MemberFilePath(node, name), [&] { return folder.Read(name); }));
  }
  if (!Uses(node, "node.crt")) return {};
  RETURN_IF_ERROR(folder.WriteIfAbsent(MemberFilePath(node, "node.key"), pki::NewKey));
  return folder.WriteIfAbsent(MemberFilePath(node, "node.crt"), [&] { return Issue(folder, node, now); });
}

CommandResult ReplaceSecret(const ClusterFolder& folder, const std::vector<NodeConfig>& members,
                            const std::string& name) {
  ASSIGN_OR_RETURN(const std::string secret, pki::NewSecret());
  for (const NodeConfig& node : members) RETURN_IF_ERROR(folder.Write(MemberFilePath(node, name), secret));
  return folder.Write(name, secret);
}

CommandResult RenewCertificates(const ClusterFolder& folder, const std::vector<NodeConfig>& members, WallMillis now) {
  ASSIGN_OR_RETURN(const auto nodes, WithIssuedCertificates(folder, members));
  for (const NodeConfig& node : nodes) {
    ASSIGN_OR_RETURN(const std::string certificate, Issue(folder, node, now));
    ASSIGN_OR_RETURN(const std::string trusted, ReadPem(folder, "ca.crt"));
    RETURN_IF_ERROR(folder.Write(MemberFilePath(node, "ca.crt"), trusted));
    RETURN_IF_ERROR(folder.Write(MemberFilePath(node, "node.crt"), certificate));
  }
  return {};
}

// An interrupted run can be repeated, because this function never removes a CA from ca.crt.
CommandResult ReplaceAuthority(const ClusterFolder& folder, const std::vector<NodeConfig>& members, WallMillis now) {
  ASSIGN_OR_RETURN(const auto nodes, WithIssuedCertificates(folder, members));
  ASSIGN_OR_RETURN(const std::string old_authorities, ReadPem(folder, "ca.crt"));
  ASSIGN_OR_RETURN(const std::string key, pki::NewKey());
  ASSIGN_OR_RETURN(const std::string authority, pki::NewAuthority(nodes.front().settings.raft.cluster_name, key, now));
  RETURN_IF_ERROR(folder.Write("new-ca.crt", authority));
  RETURN_IF_ERROR(folder.Write("ca.crt", authority + old_authorities));
  RETURN_IF_ERROR(folder.Write("ca.key", key));
  for (const NodeConfig& node : nodes)
    RETURN_IF_ERROR(folder.Write(MemberFilePath(node, "ca.crt"), authority + old_authorities));
  return {};
}

}  // namespace metasrv::ctl
