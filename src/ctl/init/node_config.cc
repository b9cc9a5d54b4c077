#include "ctl/init/node_config.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/check.h"
#include "common/parse.h"
#include "common/result.h"
#include "config/settings.h"
#include "ctl/init/command.h"
#include "ctl/init/toml_editor.h"
#include "io/real/bucket/url.h"
#include "io/real/host/read_file.h"
#include "io/text_encoding.h"

namespace metasrv::ctl {
namespace {

// Without `raft_advertise_host`, a node advertises its machine's host name, which cannot be known from the file.
CommandResult CheckAdvertisedHost(const NodeConfig& node, const std::string& path) {
  const std::string& host = node.settings.raft.raft_advertise_host;
  if (host.empty()) {
    return std::unexpected(path + " has no `raft_advertise_host`: add it to [raft_config] on that machine, with the " +
                           "host that `databend-metactl member list` shows");
  }
  if (!config::NormalHost(host) || host.starts_with('.') || host.starts_with('-'))
    return std::unexpected(path + ": `raft_advertise_host` is no host name or IP address: correct it");
  return {};
}

std::string AddressList(const std::vector<NodeConfig>& members, Endpoint (NodeConfig::*address)() const) {
  std::vector<std::string> addresses;
  for (const NodeConfig& member : members) addresses.push_back(ToString((member.*address)()));
  return TomlList(addresses);
}

}  // namespace

std::string SecurityPath(const std::string& name) { return std::string(kEtcDirectory) + "security/" + name; }

std::optional<std::string> RelativeToEtc(const std::string& path) {
  if (!path.starts_with(kEtcDirectory) || path.contains("/../")) return std::nullopt;
  return path.substr(kEtcDirectory.size());
}

Endpoint NodeConfig::raft_address() const { return {settings.raft.raft_advertise_host, settings.raft.raft_api_port}; }

Endpoint NodeConfig::client_address() const {
  return {settings.grpc_api_advertise_host.value_or(settings.raft.raft_advertise_host),
          SplitHostPort(settings.grpc_api_address).value_or(Endpoint()).port};
}

std::vector<std::string> NodeConfig::Hosts() const {
  std::vector<std::string> hosts = {std::string(WithoutBrackets(raft_address().host))};
  if (client_address().host != raft_address().host) hosts.emplace_back(WithoutBrackets(client_address().host));
  return hosts;
}

std::vector<std::string> NodeConfig::Files() const {
  std::vector<std::string> paths = config::NamedFiles(settings);
  const auto archive = io::ParseObjectUrl(settings.backup.url);
  if (const auto* const bucket = archive ? std::get_if<io::s3::Location>(&*archive) : nullptr)
    paths.insert(paths.end(), {bucket->credentials_file, bucket->ca_file});
  std::erase(paths, "");
  std::ranges::sort(paths);
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  return paths;
}

NodeConfig NodeConfig::WithEditedText(const std::string& edited) const {
  if (edited == text) return *this;
  auto node = ParseNodeConfig(edited, name);
  CHECK(node.has_value());
  node->name = name;
  return *std::move(node);
}

std::expected<NodeConfig, std::string> ParseNodeConfig(std::string bytes, const std::string& path) {
  NodeConfig node{std::move(bytes), "", {}};
  node.settings.config_file = path;
  auto parsed = config::ApplyToml(node.bytes, node.settings);
  if (parsed) parsed = config::NormaliseValues(node.settings);
  if (!parsed) return std::unexpected(path + ": " + parsed.error());
  ASSIGN_OR_RETURN(node.text, io::DecodeText(node.bytes));
  return node;
}

std::expected<NodeConfig, std::string> ReadNodeConfig(io::FileSystem& files, const std::string& path) {
  auto bytes = io::ReadFile(files, path);
  if (!bytes)
    return std::unexpected("cannot read " + path + ": " + bytes.error().message() + "; name a node's configuration");
  return ParseNodeConfig(*std::move(bytes), path);
}

std::expected<std::vector<NodeConfig>, std::string> ReadMemberConfigs(io::FileSystem& files,
                                                                      const std::vector<std::string>& paths) {
  std::vector<NodeConfig> members;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(NodeConfig node, ReadNodeConfig(files, path));
    RETURN_IF_ERROR(CheckAdvertisedHost(node, path));
    if (auto listen = config::NormalListenAddress(node.settings.grpc_api_address); !listen)
      return std::unexpected(path + ": `grpc_api_address`: " + listen.error());
    for (const NodeConfig& other : members) {
      const bool has_same_id = other.id() == node.id();
      if (!has_same_id && other.raft_address() != node.raft_address()) continue;
      return std::unexpected(
          path + " and " + other.settings.config_file + " both have the " +
          (has_same_id ? "id " + std::to_string(node.id()) : "address " + ToString(node.raft_address())) +
          ": name one file for each member, with the id and the host that its service runs with");
    }
    members.push_back(std::move(node));
  }
  const auto host_of = [](const NodeConfig& node) { return Lowercase(node.Hosts().front()); };
  for (NodeConfig& member : members) {
    const bool shares_host = std::ranges::count(members, host_of(member), host_of) > 1;
    member.name = member.Hosts().front() + (shares_host ? "-" + std::to_string(member.raft_address().port) : "");
  }
  return members;
}

std::string JoinList(const std::vector<NodeConfig>& members) { return AddressList(members, &NodeConfig::raft_address); }

std::string EndpointList(const std::vector<NodeConfig>& members) {
  return AddressList(members, &NodeConfig::client_address);
}

std::expected<std::vector<ConfiguredMember>, std::string> ReadConfiguredMembers(const std::vector<std::string>& paths,
                                                                                io::FileSystem& files) {
  ASSIGN_OR_RETURN(const auto configs, ReadMemberConfigs(files, paths));
  std::vector<ConfiguredMember> members;
  for (const NodeConfig& node : configs) members.push_back({NodeId(node.id()), node.raft_address(), node.name});
  return members;
}

// A relative `raft_dir` is refused, because it depends on the service's working directory, which the file does not
// state.
CommandResult Execute(const RaftDirCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const NodeConfig node, ReadNodeConfig(terminal.files, command.config_file));
  const std::string& directory = node.settings.raft.raft_dir;
  if (!directory.starts_with('/')) {
    return std::unexpected(command.config_file + ": `raft_dir` is the relative path " + config::Shown(directory) +
                           "; write the absolute path of the node's data there");
  }
  terminal.out << (command.json ? nlohmann::json{{"raft_dir", directory}}.dump() : directory) << '\n';
  return {};
}

}  // namespace metasrv::ctl
