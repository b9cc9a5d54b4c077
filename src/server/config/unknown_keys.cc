#include "server/config/unknown_keys.h"

#include <algorithm>
#include <vector>

#include "common/parse.h"
#include "server/config/settings.h"
#include "usage/similar.h"

namespace metasrv::server {
namespace {

std::string NameIn(std::string_view path) { return std::string(path.substr(path.rfind('.') + 1)); }
std::string WholePath(std::string_view path) { return std::string(path); }

struct KnownKey {
  std::string path;
  bool guards_data = false;
};

// Returns the key of the file whose `part`, its name or its whole path, is likely to be meant by that part of `path`.
std::optional<KnownKey> FindMeant(std::string_view path, std::string (*part)(std::string_view)) {
  Config config;
  Credential credential;
  std::vector<KnownKey> keys;
  std::vector<std::string> parts;
  for (const std::vector<Setting>& settings : {SettingsOf(config), SettingsOf(credential)}) {
    for (const Setting& setting : settings) {
      if (setting.is_argument()) continue;
      keys.push_back({setting.key, setting.guards_data()});
      parts.push_back(part(setting.key));
    }
  }
  const auto meant = usage::LikelyMeant(part(path), parts);
  if (!meant) return std::nullopt;
  return keys[static_cast<std::size_t>(std::ranges::find(parts, *meant) - parts.begin())];
}

std::string PlaceOf(const std::string& path) {
  if (!path.contains('.')) return "at the top of the file, above the first table";
  const std::string table = path.substr(0, path.rfind('.'));
  return table == "grpc_auth.credentials" ? "under [[" + table + "]]" : "under [" + table + "]";
}

std::string Hint(std::string_view name, const KnownKey& meant) {
  if (NameIn(meant.path) == name) return ": it belongs " + PlaceOf(meant.path);
  return ": did you mean `" + NameIn(meant.path) + "`, " + PlaceOf(meant.path) + "?";
}

}  // namespace

std::string HintFor(std::string_view name) {
  const auto meant = FindMeant(name, NameIn);
  return meant ? Hint(name, *meant) : "";
}

// A name of one word, such as `url`, says nothing in an unknown table, so the table's name is compared too.
std::optional<std::string> CorrectionOfGuard(const std::string& path, bool is_in_unknown_table) {
  std::string normal = Lowercase(path);
  std::ranges::replace(normal, '-', '_');
  const bool needs_table = is_in_unknown_table && !NameIn(normal).contains('_');
  const auto meant = FindMeant(normal, needs_table ? WholePath : NameIn);
  // A short word, such as `file`, is a part of many names.
  const bool is_specific = meant && 2 * NameIn(normal).size() > NameIn(meant->path).size();
  if (is_specific && meant->guards_data) return Hint(NameIn(path), *meant);
  if (!HasSecurityWord(normal)) return std::nullopt;
  return ": there is no such key, and config-and-cli.md in the manual lists all";
}

}  // namespace metasrv::server
