#include "ctl/cli/context_file.h"

#include <absl/strings/str_join.h>
#include <toml++/toml.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/hex.h"
#include "common/parse.h"
#include "common/result.h"
#include "ctl/online/cluster/via.h"
#include "io/files.h"
#include "io/secret_file.h"
#include "usage/similar.h"

namespace metasrv::ctl {
namespace {

using Texts = std::vector<std::string>;

std::string DidYouMean(const std::string& name, const Texts& names) {
  const auto meant = usage::LikelyMeant(name, names);
  return meant ? "; did you mean " + *meant + "?" : "";
}

// Returns the non-empty strings of a TOML value. Where a list is expected, a single string counts as a list of one.
std::expected<Texts, std::string> TextsOf(const std::string& key, const toml::node& node, bool is_list) {
  Texts texts;
  const auto add = [&texts](const toml::node& item) {
    if (item.is_string() && !item.as_string()->get().empty()) texts.push_back(item.as_string()->get());
  };
  const toml::array* const list = is_list ? node.as_array() : nullptr;
  if (list != nullptr) {
    std::ranges::for_each(*list, add);
  } else {
    add(node);
  }
  if (!texts.empty() && texts.size() == (list != nullptr ? list->size() : 1)) return texts;
  return std::unexpected("`" + key + "` must be " + (is_list ? "a list of strings" : "a string") + ", and not empty");
}

// Resolves the relative paths in a context file against that file's directory, after following symbolic links, so that
// the files can be moved together.
class RelativePaths {
 public:
  RelativePaths(io::FileSystem& files, const std::string& context_file) {
    constexpr int kLinksMax = 40;
    std::string path = context_file;
    for (int i = 0; i < kLinksMax; ++i) {
      const auto target = files.ReadLink(path);
      if (!target) break;
      path = target->starts_with('/') ? *target : io::JoinPath(io::ParentOf(path), *target);
    }
    file_directory_ = io::ParentOf(path);
  }

  [[nodiscard]] const std::string& directory() const { return file_directory_; }

  [[nodiscard]] std::string Resolve(const std::string& name) const {
    return name.empty() || name.starts_with('/') ? name : io::JoinPath(file_directory_, name);
  }

 private:
  std::string file_directory_;
};

// Returns `url` with `directory` prepended to each relative path in its `credentials_file` and `ca_file` parameters.
std::string WithFilesBelow(const std::string& directory, std::string url) {
  for (const std::string parameter : {"?credentials_file=", "&credentials_file=", "?ca_file=", "&ca_file="}) {
    const std::size_t found = url.find(parameter);
    if (found == std::string::npos) continue;
    const std::string path = Lowercase(url.substr(found + parameter.size()));
    if (path.starts_with('/') || path.starts_with("%2f")) continue;
    url.insert(found + parameter.size(), PercentEscape(directory + "/", "/-_.", HexCase::kUpper));
  }
  return url;
}

std::expected<client::Context, std::string> ContextIn(const toml::table& table, const RelativePaths& paths) {
  static const Texts kKeys = {
      "endpoints", "user",    "password_file", "tls_ca",           "tls_domain",   "tls_cert",
      "tls_key",   "archive", "key_files",     "admin_token_file", "admin_tls_ca", "admin_tls_domain"};
  std::map<std::string, Texts> values;
  for (const auto& [name, node] : table) {
    const std::string key(name.str());
    if (std::ranges::count(kKeys, key) == 0)
      return std::unexpected("unknown key `" + key + "`" + DidYouMean(key, kKeys));
    ASSIGN_OR_RETURN(values[key], TextsOf(key, node, key == "endpoints" || key == "key_files"));
  }
  const auto text = [&values](const char* key) { return absl::StrJoin(values[key], ","); };
  const auto path = [&paths](const std::string& name) { return paths.Resolve(name); };
  client::Context context{.endpoints = text("endpoints"),
                          .access = {.tls_ca = path(text("tls_ca")),
                                     .tls_domain = text("tls_domain"),
                                     .tls_cert = path(text("tls_cert")),
                                     .tls_key = path(text("tls_key"))},
                          .password_file = path(text("password_file")),
                          .admin_token_file = path(text("admin_token_file")),
                          .admin_tls_ca = path(text("admin_tls_ca")),
                          .admin_tls_domain = text("admin_tls_domain"),
                          .archive = WithFilesBelow(paths.directory(), text("archive"))};
  if (context.admin_tls_ca.empty() && !context.admin_tls_domain.empty())
    return std::unexpected("`admin_tls_domain` needs `admin_tls_ca`");
  if (table.contains("user")) context.access.user = text("user");
  for (const std::string& file : values["key_files"]) context.key_files.push_back(path(file));
  return context;
}

bool IsNodeConfiguration(const toml::table& table) {
  return table.contains("raft_config") || table.contains("grpc_api_address") || table.contains("admin_api_address");
}

std::expected<client::Context, std::string> ReadContext(const std::string& path, const Environment& environment,
                                                        io::FileSystem& files) {
  constexpr std::ptrdiff_t kDotsMax = 1000;  // toml++ recurses for each part of a dotted key
  ASSIGN_OR_RETURN(const auto text, io::ReadTextFile(files, path));
  for (const auto line : std::views::split(text, '\n')) {
    if (std::ranges::count(line, '.') > kDotsMax)
      return std::unexpected("this is neither a context nor a node's configuration");
  }
  try {
    const toml::table table = toml::parse(text);
    return IsNodeConfiguration(table) ? environment.read_node(path) : ContextIn(table, RelativePaths(files, path));
  } catch (const toml::parse_error& error) {
    return std::unexpected("line " + std::to_string(error.source().begin.line) + ": " +
                           std::string(error.description()));
  }
}

std::optional<std::string> DefaultContextFile(const Environment& environment, io::FileSystem& files) {
  if (environment.variables.contains("METACTL_CONTEXT")) return environment.Find("METACTL_CONTEXT");
  const auto home = environment.Find("HOME");
  const std::string directory = environment.Find("XDG_CONFIG_HOME").value_or(home ? *home + "/.config" : "");
  const std::string path = directory + "/databend-metactl/context.toml";
  // An error counts as "no file", because a service account may lack permission to search its home directory.
  return !directory.empty() && io::Exists(files, path).value_or(false) ? std::optional(path) : std::nullopt;
}

bool IsAddressSubset(const std::string& some, const std::string& all) {
  const Texts known = SplitAddresses(all);
  return std::ranges::all_of(SplitAddresses(some),
                             [&](const std::string& one) { return std::ranges::count(known, one) > 0; });
}

}  // namespace

std::optional<std::string> Environment::Find(const std::string& name) const {
  const auto value = FindAlsoEmpty(name);
  return value == "" ? std::nullopt : value;
}

std::optional<std::string> Environment::FindAlsoEmpty(const std::string& name) const {
  const auto found = variables.find(name);
  return found == variables.end() ? std::nullopt : std::optional(found->second);
}

std::expected<client::Context, std::string> LoadContext(const std::optional<std::string>& file,
                                                        const Environment& environment, io::FileSystem& files) {
  client::Context context;
  if (const auto path = file ? file : DefaultContextFile(environment, files)) {
    auto read = ReadContext(*path, environment, files);
    if (!read) return std::unexpected("the context " + *path + ": " + read.error());
    context = *std::move(read);
    context.file = *path;
  }
  // A context file on the command line selects a cluster, so environment variables must not redirect to another
  // cluster.
  const auto endpoints = environment.Find("METACTL_ENDPOINTS");
  if (endpoints && (!file || context.endpoints.empty() || IsAddressSubset(*endpoints, context.endpoints))) {
    context.endpoints = *endpoints;
    context.admin_address.clear();
    context.admin_access.reset();
  }
  if (const auto archive = environment.FindAlsoEmpty("METACTL_ARCHIVE");
      archive && (!file || context.archive.empty())) {
    context.archive = *archive;
    context.is_archive_from_file = false;
  }
  if (const auto key_file = environment.Find("METACTL_KEY_FILE")) context.key_files = {*key_file};
  return context;
}

std::vector<std::string> UnknownVariables(const Environment& environment) {
  static const Texts kNames = {"CONTEXT",  "ENDPOINTS", "ARCHIVE",    "KEY_FILE", "USERNAME",
                               "PASSWORD", "TLS_CA",    "TLS_DOMAIN", "TLS_CERT", "TLS_KEY"};
  constexpr std::string_view kPrefix = "METACTL_";
  Texts warnings;
  for (const auto& [variable, value] : environment.variables) {
    if (!variable.starts_with(kPrefix)) continue;
    const std::string name = variable.substr(kPrefix.size());
    if (std::ranges::count(kNames, name) == 0)
      warnings.push_back("the variable " + variable + " is unknown; the nearest is METACTL_" +
                         usage::Nearest(name, kNames));
  }
  return warnings;
}

}  // namespace metasrv::ctl
