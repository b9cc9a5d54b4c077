#include "config/unknown_settings.h"

#include <algorithm>
#include <array>
#include <format>
#include <ranges>

#include "common/parse.h"
#include "config/settings.h"
#include "usage/similar.h"

namespace metasrv::config {
namespace {

std::string NameIn(std::string_view path) { return std::string(path.substr(path.rfind('.') + 1)); }
std::string_view TableOf(std::string_view path) { return path.substr(0, path.rfind('.') + 1); }

std::vector<std::string> KeysOfFile() {
  Config config;
  Credential credential;
  AdminTokenConfig token;
  std::vector<std::string> keys;
  for (const std::vector<Setting>& settings : {SettingsOf(config), SettingsOf(credential), SettingsOf(token)}) {
    for (const Setting& setting : settings) {
      if (!setting.is_argument()) keys.push_back(setting.key);
    }
  }
  return keys;
}

std::string PlaceOf(const std::string& path) {
  if (!path.contains('.')) return "at the top of the file, above the first table";
  const std::string table = path.substr(0, path.rfind('.'));
  const bool is_array = table == "grpc_auth.credentials" || table == "admin_auth.tokens";
  return is_array ? "under [[" + table + "]]" : "under [" + table + "]";
}

// The resemblance to a known key only chooses the advice.
std::string HintFor(const std::string& path) {
  std::vector<std::string> keys = KeysOfFile();
  // Of two names that are equally similar, the one in the given table is meant.
  std::ranges::stable_partition(keys, [&path](const std::string& key) { return TableOf(key) == TableOf(path); });
  const auto names = keys | std::views::transform(NameIn) | std::ranges::to<std::vector>();
  const auto name = usage::LikelyMeant(Lowercase(NameIn(path)), names);
  if (!name) return "config-and-cli.md in the manual lists all keys.";
  std::erase_if(keys, [&name](const std::string& key) { return NameIn(key) != *name; });
  const std::string place = PlaceOf(usage::Nearest(path, keys));
  return *name == NameIn(path) ? "it belongs " + place + "." : "did you mean `" + *name + "`, " + place + "?";
}

constexpr auto kPrefixes = std::to_array<std::string_view>({"METASRV_", "KVSRV_", "RAFT_"});

std::string Letters(std::string_view name) {
  std::string letters = Lowercase(name);
  std::erase_if(letters, [](char c) { return c == '_' || c == '.' || c == '-'; });
  return letters;
}

std::string_view WithoutPrefix(std::string_view variable) {
  for (const std::string_view prefix : kPrefixes) {
    if (variable.starts_with(prefix)) return variable.substr(prefix.size());
  }
  return variable;
}

// Maps the letters of each way to spell a setting as a variable to the variable that sets it, or to an empty name.
std::map<std::string, std::string> Spellings() {
  std::map<std::string, std::string> spellings;
  const auto add = [&spellings](std::string_view name, const std::string& variable) {
    for (const std::string_view prefix : kPrefixes) spellings.emplace(Letters(prefix) + Letters(name), variable);
  };
  add(WithoutPrefix(kConfigFileVariable), kConfigFileVariable);
  Config config;
  for (const Setting& setting : SettingsOf(config)) {
    // `cmd` selects a command, and scripts give its name to their own command lines.
    if (setting.is_argument() || setting.field == Field(&config.cmd)) continue;
    const std::string variable = setting.sources.variable == nullptr ? "" : setting.sources.variable;
    add(setting.key, variable);
    add(setting.FlagName(), variable);
    if (variable.empty()) continue;
    add(WithoutPrefix(variable), variable);
    spellings[Letters(variable)] = variable;
  }
  return spellings;
}

// For a service NAME, Kubernetes sets NAME_PORT together with NAME_SERVICE_HOST.
bool IsServiceLink(std::string_view name, const Variables& variables) {
  constexpr std::string_view kPort = "PORT";
  return name.ends_with(kPort) &&
         variables.contains(std::string(name.substr(0, name.size() - kPort.size())) + "SERVICE_HOST");
}

}  // namespace

bool IsFormerKey(std::string_view path) {
  constexpr auto kKeys = std::to_array<std::string_view>(
      {"expire_after", "flight_api_address", "flight_tls_server_cert", "flight_tls_server_key", "key", "prefix",
       "value", "log.file.prefix_filter", "raft_config.boot", "raft_config.config_id",
       "raft_config.databend_enterprise_license", "raft_config.fake_ee_license", "raft_config.no_sync",
       "raft_config.raft_api_host", "raft_config.snapshot_db_block_cache_item"});
  return std::ranges::contains(kKeys, path) || path.starts_with("raft_config.sled_");
}

std::map<std::string, std::string> MisspeltVariables(const Variables& variables) {
  constexpr std::string_view kFormerVariable = "METASRV_METRIC_API_ADDRESS";
  const std::map<std::string, std::string> spellings = Spellings();
  std::map<std::string, std::string> misspelt;
  for (const std::string& name : variables | std::views::keys) {
    const auto meant = spellings.find(Letters(name));
    if (meant == spellings.end() || meant->second == name || name == kFormerVariable) continue;
    // The product has no name in lower case, so such a name belongs to a script.
    if (name != Lowercase(name) && !IsServiceLink(name, variables)) misspelt.emplace(name, meant->second);
  }
  return misspelt;
}

std::vector<std::string> DescribeUnknownSettings(const Config& config) {
  constexpr std::size_t kKeysShownMax = 20;
  std::vector<std::string> faults;
  for (const std::string& path : config.unknown_keys | std::views::take(kKeysShownMax)) {
    faults.push_back(std::format("configuration key {} has no effect: {} Correct it, or remove it to go without it",
                                 Shown(path), HintFor(path)));
  }
  if (config.unknown_keys.size() > kKeysShownMax)
    faults.push_back(std::format("{} further keys are unknown", config.unknown_keys.size() - kKeysShownMax));
  for (const auto& [name, meant] : config.misspelt_variables) {
    faults.push_back(std::format(
        "environment variable {} has no effect: {}, or rename it if it is not meant for the node", Shown(name),
        meant.empty() ? "no variable sets that key, so write it into the configuration file" : "write " + meant));
  }
  return faults;
}

}  // namespace metasrv::config
