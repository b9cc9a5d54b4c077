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
std::string_view TableOf(std::string_view path) { return path.substr(0, path.rfind('.') + 1); }

struct KnownKey {
  std::string path;
  bool guards_data = false;
};

// Returns the key of the file whose `part`, its name or its whole path, is likely to be meant by that part of `path`.
std::optional<KnownKey> FindMeant(std::string_view path, std::string (*part)(std::string_view)) {
  Config config;
  Credential credential;
  AdminTokenConfig token;
  std::vector<KnownKey> keys;
  for (const std::vector<Setting>& settings : {SettingsOf(config), SettingsOf(credential), SettingsOf(token)}) {
    for (const Setting& setting : settings) {
      // A token's `name` is too common a word to be meant in another table.
      const bool is_out_of_place = setting.field == Field(&token.name) && TableOf(path) != TableOf(setting.key);
      if (!setting.is_argument() && !is_out_of_place) keys.push_back({setting.key, setting.guards_data()});
    }
  }
  // Several tables may have a key of one name, such as `strict`, and then the one in the given table is meant.
  std::ranges::stable_partition(keys, [path](const KnownKey& key) { return TableOf(key.path) == TableOf(path); });
  std::vector<std::string> parts;
  for (const KnownKey& key : keys) parts.push_back(part(key.path));
  const auto meant = usage::LikelyMeant(part(path), parts);
  if (!meant) return std::nullopt;
  return keys[static_cast<std::size_t>(std::ranges::find(parts, *meant) - parts.begin())];
}

std::string PlaceOf(const std::string& path) {
  if (!path.contains('.')) return "at the top of the file, above the first table";
  const std::string table = path.substr(0, path.rfind('.'));
  const bool is_array = table == "grpc_auth.credentials" || table == "admin_auth.tokens";
  return is_array ? "under [[" + table + "]]" : "under [" + table + "]";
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
