#include "ctl/init/adoption.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "common/result.h"
#include "ctl/init/client_files.h"
#include "ctl/init/credentials.h"
#include "ctl/init/securing.h"
#include "ctl/init/toml_editor.h"
#include "io/files.h"
#include "io/real/host/read_file.h"

namespace metasrv::ctl {
namespace {

// The contents of files, by their names in the cluster folder.
using FileContents = std::map<std::string, std::string>;

// Gives each adopted member the name that it has in the folder, and returns all members in the order of their ids.
std::expected<std::vector<NodeConfig>, std::string> Merge(std::vector<NodeConfig>& adopted,
                                                          const ClusterFolder& folder) {
  ASSIGN_OR_RETURN(const std::vector<NodeConfig> known, folder.ReadMembers());
  std::vector<NodeConfig> members;
  for (const NodeConfig& member : known) {
    const auto same = std::ranges::find_if(adopted, [&member](const NodeConfig& node) {
      return node.raft_address() == member.raft_address() || node.name == member.name;
    });
    if (same != adopted.end()) {
      same->name = member.name;
    } else {
      members.push_back(member);
    }
  }
  if (!known.empty() && members.size() == known.size()) {
    return std::unexpected(folder.root() + " holds another cluster, with the member " + known.front().name +
                           ": choose another --dir");
  }
  for (const NodeConfig& kept : members) {
    const auto same_id = std::ranges::find(adopted, kept.id(), &NodeConfig::id);
    if (same_id == adopted.end()) continue;
    return std::unexpected(same_id->settings.config_file + " has the id of " + kept.name + " in " + folder.root() +
                           ": name that member's file too, or take it out with `init --remove " + kept.name + "`");
  }
  members.insert(members.end(), adopted.begin(), adopted.end());
  std::ranges::sort(members, {}, &NodeConfig::id);
  return members;
}

std::expected<std::string, std::string> ArchiveOf(const std::vector<NodeConfig>& members, std::string url) {
  for (const NodeConfig& member : members) {
    const std::string& own = member.settings.backup.url;
    if (own.empty()) continue;
    if (url.empty()) url = own;
    if (own == url) continue;
    return std::unexpected(member.name + " has the archive " + own + ", not " + url +
                           ": a cluster has one archive, so omit --backup-url, or correct [backup] on the machines");
  }
  return url;
}

// Adds the files beside `node`'s configuration that it names, or that `init` would otherwise overwrite on its machine.
CommandResult CollectFiles(const NodeConfig& node, const ClusterFolder& folder, io::FileSystem& files,
                           FileContents& copies) {
  const std::vector<std::string> named = node.Files();
  std::vector<std::string> paths = named;
  for (const char* name : kSecretFiles) paths.push_back(SecurityPath(name));
  for (const char* name : {"ca.crt", "node.crt", "node.key", kS3CredentialsFile}) paths.push_back(SecurityPath(name));
  for (const std::string& path : paths) {
    const auto relative = RelativeToEtc(path);
    if (!relative) continue;
    const std::string beside = io::JoinPath(io::ParentOf(node.settings.config_file), *relative);
    const std::string name = ClusterFolder::NameIn(node, *relative);
    auto content = io::ReadFile(files, beside);
    if (content) {
      copies[name] = *std::move(content);
      continue;
    }
    ASSIGN_OR_RETURN(const bool is_known, folder.Has(name));
    const bool is_needed = !is_known && std::ranges::count(named, path) > 0;
    if (!is_needed && content.error() == std::errc::no_such_file_or_directory) continue;
    return std::unexpected("cannot read " + beside + ": " + content.error().message() + "; it stands for " + path +
                           " of " + node.name + ", so copy that machine's whole /etc/databend, as root");
  }
  return {};
}

// Stores an archive key under the next free name, unless the folder has that key already. A key is never replaced,
// because the backups that it has encrypted are unreadable without it.
CommandResult KeepArchiveKey(const ClusterFolder& folder, const std::string& key) {
  for (int number = 1;; ++number) {
    RETURN_IF_ERROR(folder.WriteIfAbsent(ArchiveKeyFile(number), [&key] { return key; }));
    ASSIGN_OR_RETURN(const std::string kept, folder.Read(ArchiveKeyFile(number)));
    if (kept == key) return {};
  }
}

// Copies the secrets of `node` to the top level of the folder. An existing CA certificate is kept, because its private
// key exists only in this folder.
CommandResult ShareCredentials(const NodeConfig& node, const FileContents& copies, const ClusterFolder& folder) {
  const auto copy_of = [&](const std::string& path) -> std::optional<std::string> {
    const auto found = copies.find(ClusterFolder::NameIn(node, RelativeToEtc(path).value_or("")));
    return found == copies.end() ? std::nullopt : std::optional(found->second);
  };
  if (const auto authority = copy_of(SecurityPath("ca.crt")))
    RETURN_IF_ERROR(folder.WriteIfAbsent("ca.crt", [&authority] { return *authority; }));
  if (const auto key = copy_of(node.settings.backup.key_file.value_or(SecurityPath("backup.key"))))
    RETURN_IF_ERROR(KeepArchiveKey(folder, *key));
  for (const char* name : {"raft.secret", "admin.secret", "query.secret", "monitor.secret", kS3CredentialsFile}) {
    if (const auto secret = copy_of(SecurityPath(name))) RETURN_IF_ERROR(folder.Write(name, *secret));
  }
  for (const ConfiguredLogin& login : LoginsIn(node)) {
    const auto password = login.password ? *login.password + "\n" : copy_of(login.password_file.value_or(""));
    if (password) RETURN_IF_ERROR(folder.Write(login.SharedFile(), *password));
  }
  return {};
}

CommandResult WriteRounds(const SecuringStages& stages, const ClusterFolder& folder) {
  RETURN_IF_ERROR(folder.RemoveTree(kRoundsFolder));
  for (std::size_t round = 0; round < stages.size(); ++round) {
    const std::string round_folder = std::string(kRoundsFolder) + "/" + std::to_string(round) + "/";
    for (const NodeConfig& node : stages[round])
      RETURN_IF_ERROR(folder.Write(round_folder + ClusterFolder::NameIn(node, kConfigFile), node.bytes));
    ASSIGN_OR_RETURN(const ContextFile context, ContextFor(folder, stages[round]));
    RETURN_IF_ERROR(folder.Write(round_folder + kContextFile, context.text));
  }
  return {};
}

std::expected<Adoption, std::string> Summarize(const SecuringStages& stages, const ContextFile& context,
                                               const ClusterFolder& folder) {
  const std::vector<NodeConfig>& members = stages.front();
  Adoption adoption{members, stages.back().front().settings.backup.is_on()};
  for (const auto& [member, secured] : std::views::zip(members, stages.back())) {
    adoption.unsecured_settings.merge(DifferingKeys(member.text, secured.text));
    for (const std::string& path : member.Files()) {
      if (!RelativeToEtc(path)) adoption.files_outside_etc.insert(path);
    }
  }
  for (const std::string& name : context.needs) {
    ASSIGN_OR_RETURN(const bool exists, folder.Has(name));
    if (!exists && !name.starts_with('/')) adoption.missing_for_context.insert(folder.PathOf(name));
  }
  return adoption;
}

}  // namespace

std::expected<Adoption, std::string> Adopt(const AdoptionRequest& request, const ClusterFolder& folder,
                                           const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto adopted, ReadMemberConfigs(terminal.files, request.config_files));
  ASSIGN_OR_RETURN(const auto members, Merge(adopted, folder));
  ASSIGN_OR_RETURN(const std::string backup_url, ArchiveOf(members, request.backup_url));
  FileContents copies;
  for (const NodeConfig& node : adopted) RETURN_IF_ERROR(CollectFiles(node, folder, terminal.files, copies));

  for (const auto& [name, content] : copies) RETURN_IF_ERROR(folder.Write(name, content));
  for (const NodeConfig& node : adopted) {
    RETURN_IF_ERROR(ShareCredentials(node, copies, folder));
    RETURN_IF_ERROR(folder.WriteMember(node));
  }
  if (const auto token = CommonAdminToken(members)) RETURN_IF_ERROR(folder.Write(kAdminTokenFile, *token + "\n"));

  const WallMillis now = terminal.clock.WallNow();
  const SecuringStages stages = PlanSecuring(members, backup_url);
  if (request.s3_credentials) RETURN_IF_ERROR(folder.Write(kS3CredentialsFile, *request.s3_credentials));
  RETURN_IF_ERROR(CreateSharedCredentials(folder, members.front().settings.raft.cluster_name, now));
  for (const NodeConfig& node : stages.back()) RETURN_IF_ERROR(ProvideCredentials(folder, node, now));
  RETURN_IF_ERROR(WriteRounds(stages, folder));
  RETURN_IF_ERROR(WriteQueryFile(folder, stages.back()));
  ASSIGN_OR_RETURN(const ContextFile context, ContextFor(folder, members));
  RETURN_IF_ERROR(folder.Write(kContextFile, context.text));
  return Summarize(stages, context, folder);
}

}  // namespace metasrv::ctl
