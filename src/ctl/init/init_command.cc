#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <ranges>
#include <utility>

#include "client/read_file.h"
#include "common/result.h"
#include "ctl/init/command.h"
#include "ctl/init/pki.h"
#include "ctl/init/texts.h"
#include "ctl/values/value_text.h"
#include "io/files.h"
#include "io/secret_file.h"

namespace metasrv::ctl {
namespace {

constexpr std::array kSecretFiles = {"raft.secret", "admin.secret", "query.secret", "monitor.secret", "backup.key"};
constexpr const char* kContextFile = "context.toml";  // written last, so it marks a first run as complete

bool IsPlainName(const std::string& name, std::size_t bytes_max) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= bytes_max && name[0] != '.' && name[0] != '-' &&
         std::ranges::all_of(name, is_plain);
}

CommandResult CheckArguments(const InitCommand& command) {
  if (command.hosts.empty() && !command.renew)
    return std::unexpected("name the hosts, as in: init meta-1 meta-2 meta-3");
  for (const std::string& host : command.hosts) {
    if (!pki::IsIpAddress(host) && !IsPlainName(host, 253))
      return std::unexpected(QuotedText(host) +
                             " is no host: write a DNS name or an IP address, without port or comma");
    if (std::ranges::count(command.hosts, host) > 1) return std::unexpected("the host " + host + " is named twice");
  }
  if (command.name && !IsPlainName(*command.name, 60))
    return std::unexpected("--name takes up to 60 letters, digits, dots, dashes and underscores");
  const std::string url = command.backup_url.value_or("/");
  if (!url.starts_with("s3://") && !url.starts_with("file:///") && !url.starts_with('/'))
    return std::unexpected("--backup-url takes s3://BUCKET/PREFIX or file:///DIRECTORY");
  return {};
}

// The directory of --dir. Only Replace changes a file that exists.
class ClusterFolder {
 public:
  ClusterFolder(const Terminal& terminal, std::string root)
      : files_(terminal.files), now_(terminal.clock.WallNow()), root_(std::move(root)) {}

  [[nodiscard]] std::expected<bool, std::string> Has(const std::string& name) const {
    const auto exists = io::Exists(files_, PathOf(name));
    if (!exists) return std::unexpected(exists.error().detail);
    return *exists;
  }

  // The cluster as the files of its nodes describe it.
  [[nodiscard]] std::expected<ClusterPlan, std::string> ReadPlan() const {
    const auto hosts = io::ListIfPresent(files_, PathOf("nodes"));
    if (!hosts) return std::unexpected(hosts.error().detail);
    ClusterPlan plan;
    for (const std::string& host : *hosts) {
      const std::string name = "nodes/" + host + "/databend-meta.toml";
      if (!Has(name).value_or(false)) continue;
      ASSIGN_OR_RETURN(const std::string text, Read(name));
      try {
        const toml::table config = toml::parse(text);
        plan.hosts[config.at_path("raft_config.id").value_or(std::uint64_t{0})] = host;
        plan.name = config.at_path("raft_config.cluster_name").value_or(plan.name);
        plan.backup_url = config.at_path("backup.url").value_or(plan.backup_url);
      } catch (const toml::parse_error& error) {
        return std::unexpected(PathOf(name) + ": " + std::string(error.description()));
      }
    }
    return plan;
  }

  [[nodiscard]] CommandResult WriteSharedFiles(const ClusterPlan& plan) const {
    for (const char* name : kSecretFiles) RETURN_IF_ERROR(Create(name, pki::NewSecret));
    RETURN_IF_ERROR(Create("ca.key", pki::NewKey));
    ASSIGN_OR_RETURN(const std::string key, Read("ca.key"));
    return Create("ca.crt", [&] { return pki::NewAuthority(plan.name, key, now_); });
  }

  // The configuration comes last, so a host that has one is complete.
  [[nodiscard]] CommandResult WriteNode(const ClusterPlan& plan, std::uint64_t id, bool may_bootstrap) const {
    const std::string& host = plan.hosts.at(id);
    const std::string security = SecurityOf(host);
    for (const char* name : kSecretFiles) RETURN_IF_ERROR(Create(security + name, [&] { return Read(name); }));
    RETURN_IF_ERROR(Create(security + "ca.crt", [&] { return Read("ca.crt"); }));
    RETURN_IF_ERROR(Create(security + "node.key", pki::NewKey));
    RETURN_IF_ERROR(Create(security + "node.crt", [&] { return Issue(host); }));
    return Create("nodes/" + host + "/databend-meta.toml", [&] { return NodeConfigText(plan, id, may_bootstrap); });
  }

  [[nodiscard]] CommandResult WriteClientFiles(const ClusterPlan& plan) const {
    ASSIGN_OR_RETURN(const std::string password, Read("query.secret"));
    RETURN_IF_ERROR(Create("query.toml", [&] { return QueryConfigText(plan, io::ParsePassword(password).value); }));
    return Create(kContextFile, [&] { return ContextText(plan); });
  }

  // The key stays, so that a node never sees a certificate and a key that do not fit.
  [[nodiscard]] CommandResult Renew(const std::string& host) const {
    return Replace(SecurityOf(host) + "node.crt", Issue(host));
  }

 private:
  [[nodiscard]] static std::string SecurityOf(const std::string& host) { return "nodes/" + host + "/security/"; }
  [[nodiscard]] std::string PathOf(const std::string& name) const { return io::JoinPath(root_, name); }

  [[nodiscard]] pki::Text Read(const std::string& name) const {
    auto text = client::ReadFile(files_, PathOf(name));
    if (!text) return std::unexpected("cannot read " + PathOf(name) + ": " + text.error().message());
    return *std::move(text);
  }

  [[nodiscard]] pki::Text Issue(const std::string& host) const {
    pki::Authority authority;
    ASSIGN_OR_RETURN(authority.certificate, Read("ca.crt"));
    ASSIGN_OR_RETURN(authority.key, Read("ca.key"));
    ASSIGN_OR_RETURN(const std::string key, Read(SecurityOf(host) + "node.key"));
    return pki::IssueCertificate(authority, host, key, now_);
  }

  [[nodiscard]] CommandResult Create(const std::string& name, const std::function<pki::Text()>& make) const {
    ASSIGN_OR_RETURN(const bool exists, Has(name));
    return exists ? CommandResult() : Replace(name, make());
  }

  [[nodiscard]] CommandResult Replace(const std::string& name, const pki::Text& text) const {
    if (!text) return std::unexpected(text.error());
    auto written = io::CreateDirectories(files_, io::ParentOf(PathOf(name)));
    if (written) written = io::ReplaceFile(files_, PathOf(name), *text);
    return written ? CommandResult() : std::unexpected(written.error().detail);
  }

  io::FileSystem& files_;
  const WallMillis now_;
  const std::string root_;
};

// Returns the ids of the hosts that are new in `plan`.
std::expected<std::vector<std::uint64_t>, std::string> Extend(ClusterPlan& plan, const InitCommand& command) {
  if (plan.hosts.empty()) plan = {command.name.value_or("databend"), command.backup_url.value_or("")};
  if (command.name.value_or(plan.name) != plan.name ||
      command.backup_url.value_or(plan.backup_url) != plan.backup_url) {
    return std::unexpected(command.directory + " holds the cluster " + plan.name +
                           " with another --name or --backup-url: omit them, or choose another --dir");
  }
  std::vector<std::uint64_t> added;
  for (const std::string& host : command.hosts) {
    if (std::ranges::count(plan.hosts | std::views::values, host) > 0) continue;
    added.push_back(plan.hosts.empty() ? 1 : plan.hosts.rbegin()->first + 1);
    plan.hosts[added.back()] = host;
  }
  return added;
}

}  // namespace

CommandResult Execute(const InitCommand& command, const Terminal& terminal) {
  RETURN_IF_ERROR(CheckArguments(command));
  const ClusterFolder folder(terminal, command.directory);
  ASSIGN_OR_RETURN(const bool exists, folder.Has(kContextFile));
  ASSIGN_OR_RETURN(ClusterPlan plan, folder.ReadPlan());
  if (plan.hosts.empty() && (exists || command.renew))
    return std::unexpected(command.directory +
                           " holds no nodes of an earlier `init`: name another directory with --dir");
  if (command.renew) {
    for (const std::string& host : plan.hosts | std::views::values) RETURN_IF_ERROR(folder.Renew(host));
    terminal.out << RenewalStepsText(plan, command.directory);
    return {};
  }
  ASSIGN_OR_RETURN(const auto added, Extend(plan, command));
  // A new secret or CA would not fit the nodes that exist.
  if (added.size() == plan.hosts.size()) RETURN_IF_ERROR(folder.WriteSharedFiles(plan));
  std::vector<std::string> hosts;
  for (const std::uint64_t id : added) {
    RETURN_IF_ERROR(folder.WriteNode(plan, id, /*may_bootstrap=*/!exists));
    hosts.push_back(plan.hosts.at(id));
  }
  if (!exists) RETURN_IF_ERROR(folder.WriteClientFiles(plan));
  terminal.out << (!exists         ? FirstStepsText(plan, command.directory)
                   : hosts.empty() ? command.directory + " has the files of these hosts already. Nothing was changed.\n"
                                   : AddingStepsText(hosts, command.directory));
  return {};
}

}  // namespace metasrv::ctl
