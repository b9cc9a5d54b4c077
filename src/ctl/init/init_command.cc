#include <absl/strings/ascii.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "config/rules.h"
#include "ctl/init/adoption.h"
#include "ctl/init/client_files.h"
#include "ctl/init/cluster_folder.h"
#include "ctl/init/command.h"
#include "ctl/init/credentials.h"
#include "ctl/init/new_node.h"
#include "ctl/init/texts.h"
#include "io/real/bucket/url.h"
#include "io/secret_file.h"

namespace metasrv::ctl {
namespace {

// The result of each action of `init`: the text to print, or an error.
using Report = std::expected<std::string, std::string>;
using Members = std::vector<NodeConfig>;

bool IsPlainName(const std::string& name) {
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && name.size() <= 60 && name[0] != '.' && name[0] != '-' && std::ranges::all_of(name, is_plain);
}

// Normalizes a host for comparison: host names ignore case, and an IPv6 address has several spellings.
std::string ComparableHost(const std::string& host) { return Lowercase(config::NormalHost(host).value_or(host)); }

CommandResult CheckArguments(const InitCommand& command) {
  for (const std::string& host : command.hosts) {
    RETURN_IF_ERROR(CheckedHost(host));
    if (std::ranges::count(command.hosts, ComparableHost(host), ComparableHost) > 1)
      return std::unexpected("the host " + host + " is named twice");
  }
  if (command.name && !IsPlainName(*command.name))
    return std::unexpected("--name takes up to 60 letters, digits, dots, dashes and underscores");
  // The suffix keeps the archive's key and the CA's key from being replaced.
  if (command.new_secret && !(IsPlainName(*command.new_secret) && command.new_secret->ends_with(".secret")))
    return std::unexpected("--new-secret takes the name of a file that ends in .secret, such as raft.secret");
  return {};
}

// Returns the request with the archive's URL in the form that the nodes use, and the content of --s3-credentials.
std::expected<AdoptionRequest, std::string> RequestOf(const InitCommand& command, io::FileSystem& files) {
  AdoptionRequest request{command.adopt, command.backup_url.value_or("")};
  if (!command.backup_url) return request;
  if (auto line = config::LineText(request.backup_url); !line) return std::unexpected("--backup-url: " + line.error());
  const auto location = io::ParseObjectUrl(request.backup_url);
  if (!location) return std::unexpected("--backup-url: " + location.error());
  if (!command.s3_credentials) return request;
  const auto* const bucket = std::get_if<io::s3::Location>(&*location);
  if (bucket == nullptr || !bucket->credentials_file.empty())
    return std::unexpected("--s3-credentials needs a --backup-url that begins with s3:// and has no credentials_file");
  const auto credentials = io::ReadSecretFile(files, *command.s3_credentials);
  if (!credentials) return std::unexpected("--s3-credentials: " + credentials.error().detail);
  request.s3_credentials = *credentials;
  request.backup_url +=
      (request.backup_url.contains('?') ? "&" : "?") + ("credentials_file=" + SecurityPath(kS3CredentialsFile));
  return request;
}

Report Create(const InitCommand& command, const AdoptionRequest& request, const ClusterFolder& folder, WallMillis now) {
  const std::string name = command.name.value_or("databend");
  const Members members = FirstMembers(command.hosts, name, request.backup_url);
  if (request.s3_credentials) RETURN_IF_ERROR(folder.Write(kS3CredentialsFile, *request.s3_credentials));
  RETURN_IF_ERROR(CreateSharedCredentials(folder, name, now));
  for (const NodeConfig& member : members) {
    RETURN_IF_ERROR(ProvideCredentials(folder, member, now));
    RETURN_IF_ERROR(folder.WriteMember(member));
  }
  RETURN_IF_ERROR(UpdateEndpoints(folder, members));
  return CreationText(members, folder.root());
}

// Returns whether `path` is the node's own certificate or private key. All other files are the same on every member.
bool IsIdentityFile(const std::string& path, const config::Config& config) {
  const config::RaftConfig& raft = config.raft;
  const std::array paths = {config.grpc_tls_server_cert,
                            config.grpc_tls_server_key,
                            config.admin_tls_server_cert,
                            config.admin_tls_server_key,
                            raft.raft_tls_cert,
                            raft.raft_tls_key,
                            raft.raft_tls_server_cert.value_or(""),
                            raft.raft_tls_server_key.value_or("")};
  return std::ranges::count(paths, path) > 0;
}

std::expected<std::vector<ConfiguredLogin>, std::string> LoginsWithPasswords(const NodeConfig& node,
                                                                             const ClusterFolder& folder) {
  std::vector<ConfiguredLogin> logins = LoginsIn(node);
  for (ConfiguredLogin& login : logins) {
    const auto file = RelativeToEtc(login.password_file.value_or(""));
    if (!file) continue;
    ASSIGN_OR_RETURN(const std::string bytes, folder.Read(ClusterFolder::NameIn(node, *file)));
    ASSIGN_OR_RETURN(login.password, io::ParseSecret(bytes));
    login.password_file.reset();
  }
  std::ranges::sort(logins, {}, &ConfiguredLogin::user);
  return logins;
}

// Fails unless all members have the same logins. A new node must not revive a login that only some members still have.
CommandResult CheckLoginsAgree(const Members& members, const ClusterFolder& folder) {
  ASSIGN_OR_RETURN(const auto first, LoginsWithPasswords(members.front(), folder));
  for (const NodeConfig& member : members) {
    ASSIGN_OR_RETURN(const auto logins, LoginsWithPasswords(member, folder));
    if (logins == first) continue;
    return std::unexpected(members.front().name + " and " + member.name + " have different logins in " + folder.root() +
                           ": finish the change on the machines, and adopt the cluster again");
  }
  return {};
}

// Copies the shared files from `model` to `node`. Returns the files that `node` needs and `init` cannot supply.
std::expected<std::set<std::string>, std::string> CopyFiles(const NodeConfig& model, const NodeConfig& node,
                                                            const ClusterFolder& folder) {
  std::set<std::string> missing;
  for (const std::string& path : node.Files()) {
    if (path == SecurityPath("node.crt") || path == SecurityPath("node.key")) continue;
    const auto file = RelativeToEtc(path);
    if (!file || IsIdentityFile(path, node.settings)) {
      missing.insert(path);
      continue;
    }
    ASSIGN_OR_RETURN(const std::string content, folder.Read(ClusterFolder::NameIn(model, *file)));
    RETURN_IF_ERROR(folder.Write(ClusterFolder::NameIn(node, *file), content));
  }
  return missing;
}

// Deletes the rounds of securing, because they list the members at the time of the adoption, and updates the endpoints.
CommandResult FinishChangeOfMembers(const Members& members, const ClusterFolder& folder) {
  RETURN_IF_ERROR(folder.RemoveTree(kRoundsFolder));
  return UpdateEndpoints(folder, members);
}

Members::iterator FindHost(Members& members, const std::string& host) {
  return std::ranges::find_if(members, [&host](const NodeConfig& member) {
    return member.name == host || ComparableHost(member.raft_address().host) == ComparableHost(host);
  });
}

Report Extend(const InitCommand& command, const AdoptionRequest& request, Members members, const ClusterFolder& folder,
              WallMillis now) {
  const NodeConfig model = members.front();
  const std::string& name = model.settings.raft.cluster_name;
  if (command.name.value_or(name) != name || (command.backup_url && request.backup_url != model.settings.backup.url)) {
    return std::unexpected(folder.root() + " holds the cluster " + name +
                           " with another --name or --backup-url: omit them, or choose another --dir");
  }
  std::vector<std::string> hosts = command.hosts;
  std::erase_if(hosts, [&members](const std::string& host) { return FindHost(members, host) != members.end(); });
  if (hosts.empty()) {
    // The context is written last, so it is missing only after an interrupted run.
    ASSIGN_OR_RETURN(const bool has_context, folder.Has(kContextFile));
    if (!has_context) RETURN_IF_ERROR(UpdateEndpoints(folder, members));
    return ExtensionText(members, {}, {}, folder.root());
  }
  RETURN_IF_ERROR(CheckLoginsAgree(members, folder));
  ASSIGN_OR_RETURN(const std::uint64_t first_id, folder.NextId());
  const Members added = AdditionalMembers(hosts, first_id, model, members);
  std::set<std::string> files_to_supply;
  for (const NodeConfig& node : added) {
    ASSIGN_OR_RETURN(files_to_supply, CopyFiles(model, node, folder));
    RETURN_IF_ERROR(ProvideCredentials(folder, node, now));
    RETURN_IF_ERROR(folder.WriteMember(node));
    members.push_back(node);
  }
  RETURN_IF_ERROR(FinishChangeOfMembers(members, folder));
  return ExtensionText(members, added, files_to_supply, folder.root());
}

// The member's own folder is deleted last, so that an interrupted run can be repeated.
Report Remove(const std::string& host, Members members, const ClusterFolder& folder) {
  const auto found = FindHost(members, host);
  if (found == members.end())
    return std::unexpected(config::Shown(host) + " is no member: " + folder.PathOf("nodes") + " lists them");
  if (members.size() == 1) return std::unexpected(host + " is the only member: delete " + folder.root() + " instead");
  const NodeConfig removed = std::move(*found);
  members.erase(found);
  for (const NodeConfig& member : members)
    RETURN_IF_ERROR(folder.WriteMember(WithoutPeer(member, removed.raft_address(), members)));
  RETURN_IF_ERROR(FinishChangeOfMembers(members, folder));
  RETURN_IF_ERROR(folder.RemoveMember(removed));
  return RemovalText(members, removed, folder.root());
}

Report Run(const InitCommand& command, const Terminal& terminal) {
  RETURN_IF_ERROR(CheckArguments(command));
  ASSIGN_OR_RETURN(const AdoptionRequest request, RequestOf(command, terminal.files));
  const ClusterFolder folder(terminal.files, command.directory);
  if (!command.adopt.empty()) {
    ASSIGN_OR_RETURN(const Adoption adoption, Adopt(request, folder, terminal));
    return AdoptionText(adoption, folder.root());
  }
  if (command.hosts.empty() && !command.remove && !command.renew && !command.new_ca && !command.new_secret)
    return std::unexpected(
        "name the hosts, as in `init meta-1 meta-2 meta-3`, or a running cluster's files with --adopt");
  const WallMillis now = terminal.clock.WallNow();
  ASSIGN_OR_RETURN(const Members members, folder.ReadMembers());
  ASSIGN_OR_RETURN(const bool has_context, folder.Has(kContextFile));
  if (members.empty() && (has_context || command.hosts.empty()))
    return std::unexpected(folder.root() + " holds no nodes of an earlier `init`: name another directory with --dir");
  if (members.empty()) return Create(command, request, folder, now);
  if (command.remove) return Remove(*command.remove, members, folder);
  if (command.renew) {
    RETURN_IF_ERROR(RenewCertificates(folder, members, now));
    return RenewalText(members, folder.root());
  }
  if (command.new_secret) {
    RETURN_IF_ERROR(ReplaceSecret(folder, members, *command.new_secret));
    return NewSecretText(members, folder.root(), *command.new_secret);
  }
  if (command.new_ca) {
    RETURN_IF_ERROR(ReplaceAuthority(folder, members, now));
    return NewAuthorityText(members, folder.root());
  }
  return Extend(command, request, members, folder, now);
}

}  // namespace

CommandResult Execute(const InitCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const std::string report, Run(command, terminal));
  // With JSON the text still reaches the operator, because it has the next steps.
  (command.json ? terminal.err : terminal.out) << report;
  if (!command.json) return {};
  using Json = nlohmann::ordered_json;
  ASSIGN_OR_RETURN(const Members members, ClusterFolder(terminal.files, command.directory).ReadMembers());
  Json json = {{"directory", command.directory}, {"members", Json::array()}};
  for (const NodeConfig& member : members) {
    json["members"].push_back({{"id", member.id()},
                               {"name", member.name},
                               {"address", ToString(member.raft_address())},
                               {"endpoint", ToString(member.client_address())}});
  }
  terminal.out << json.dump(-1, ' ', false, Json::error_handler_t::replace) << '\n';
  return {};
}

}  // namespace metasrv::ctl
