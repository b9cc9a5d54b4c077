#include "ctl/init/cluster_folder.h"

#include <algorithm>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "io/files.h"
#include "io/real/host/read_file.h"
#include "io/real/host/this_process.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kNextIdFile = "next-id";

template <class T>
std::expected<T, std::string> WithTextError(io::Result<T> result) {
  if (!result) return std::unexpected(result.error().detail);
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return *std::move(result);
  }
}

}  // namespace

std::string ClusterFolder::PathOf(const std::string& name) const { return io::JoinPath(root_, name); }

std::expected<bool, std::string> ClusterFolder::Has(const std::string& name) const {
  return WithTextError(io::Exists(files_, PathOf(name)));
}

pki::Text ClusterFolder::Read(const std::string& name) const {
  auto text = io::ReadFile(files_, PathOf(name));
  if (!text) return std::unexpected("cannot read " + PathOf(name) + ": " + text.error().message());
  return *std::move(text);
}

CommandResult ClusterFolder::Write(const std::string& name, const std::string& content) const {
  const std::string path = PathOf(name);
  RETURN_IF_ERROR(WithTextError(io::CreateDirectories(files_, io::ParentOf(path))));
  const unsigned previous_mask = io::ExchangeUmask(path.ends_with("ca.crt") ? 022 : 077);
  auto written = io::ReplaceFile(files_, path, content);
  io::ExchangeUmask(previous_mask);
  return WithTextError(std::move(written));
}

CommandResult ClusterFolder::WriteIfAbsent(const std::string& name, const std::function<pki::Text()>& make) const {
  ASSIGN_OR_RETURN(const bool exists, Has(name));
  if (exists) return {};
  ASSIGN_OR_RETURN(const std::string content, make());
  return Write(name, content);
}

CommandResult ClusterFolder::RemoveTree(const std::string& name) const {
  return WithTextError(io::RemoveTree(files_, PathOf(name)));
}

std::expected<std::vector<NodeConfig>, std::string> ClusterFolder::ReadMembers() const {
  ASSIGN_OR_RETURN(const auto entries, WithTextError(io::ListIfPresent(files_, PathOf("nodes"))));
  std::vector<std::string> names;
  std::vector<std::string> paths;
  for (const std::string& name : entries) {
    const std::string config = "nodes/" + name + "/" + kConfigFile;
    ASSIGN_OR_RETURN(const auto entry, WithTextError(files_.Stat(PathOf("nodes/" + name), io::Links::kFollow)));
    if (entry.kind != io::FileKind::kDirectory) continue;
    ASSIGN_OR_RETURN(const bool is_member, Has(config));
    if (!is_member) continue;
    names.push_back(name);
    paths.push_back(PathOf(config));
  }
  ASSIGN_OR_RETURN(auto members, ReadMemberConfigs(files_, paths));
  for (std::size_t i = 0; i < members.size(); ++i) members[i].name = names[i];
  std::ranges::sort(members, {}, &NodeConfig::id);
  return members;
}

CommandResult ClusterFolder::WriteMember(const NodeConfig& node) const {
  RETURN_IF_ERROR(ReserveId(node.id()));
  return Write(NameIn(node, kConfigFile), node.bytes);
}

// Reserves the id here too, because a stored folder may have members whose ids are not reserved.
CommandResult ClusterFolder::RemoveMember(const NodeConfig& node) const {
  RETURN_IF_ERROR(ReserveId(node.id()));
  RETURN_IF_ERROR(RemoveTree(NameIn(node, kConfigFile)));
  return RemoveTree("nodes/" + node.name);
}

std::expected<std::uint64_t, std::string> ClusterFolder::NextId() const {
  ASSIGN_OR_RETURN(const auto members, ReadMembers());
  ASSIGN_OR_RETURN(const std::uint64_t reserved, ReservedIds());
  return std::max(reserved, members.empty() ? 0 : members.back().id() + 1);
}

std::expected<std::uint64_t, std::string> ClusterFolder::ReservedIds() const {
  ASSIGN_OR_RETURN(const bool exists, Has(kNextIdFile));
  if (!exists) return 0;
  ASSIGN_OR_RETURN(const std::string text, Read(kNextIdFile));
  if (const auto next = ParseNumber(TrimSpace(text))) return *next;
  return std::unexpected(PathOf(kNextIdFile) + " holds no number: write one above every id that the cluster has used");
}

CommandResult ClusterFolder::ReserveId(std::uint64_t id) const {
  ASSIGN_OR_RETURN(const std::uint64_t reserved, ReservedIds());
  if (id < reserved) return {};
  return Write(kNextIdFile, std::to_string(id + 1) + "\n");
}

}  // namespace metasrv::ctl
