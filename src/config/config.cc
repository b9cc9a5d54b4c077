#include "config/config.h"

#include <algorithm>
#include <array>

#include "common/escape.h"
#include "common/result.h"
#include "config/backup.h"
#include "config/secrets.h"
#include "config/settings.h"
#include "config/unknown_settings.h"
#include "io/real/host/read_file.h"
#include "io/real/host/this_process.h"

namespace metasrv::config {
namespace {

using Result = std::expected<void, std::string>;

// The text of the reason is upstream's; the file's name, who named it and the remedy are added.
std::string WhyUnreadable(const std::string& path, bool from_environment, const std::error_code& reason) {
  std::string text = reason.message() + " (os error " + std::to_string(reason.value()) + "): " + Printable(path);
  if (from_environment) text += " (environment variable METASRV_CONFIG_FILE)";
  if (reason == std::errc::is_a_directory) text += "; the configuration is a file: name the one in this directory";
  if (reason == std::errc::file_too_large) text += "; this is no configuration: name the TOML file";
  if (reason == std::errc::permission_denied) text += "; let the user of this process read it";
  return text;
}

// A list replaces whatever the lower sources said. An empty value must not replace anything, because it is what a
// script's unset variable gives.
Result Override(Config& config, const Setting& setting, const ValueSource& source,
                const std::vector<std::string>& values) {
  const std::string lower = NameOf(config, setting.key);
  const bool was_set = config.sources.contains(setting.key) && setting.has_value();
  config.sources[setting.key] = source;
  if (was_set && std::ranges::all_of(values, &std::string::empty)) {
    return std::unexpected(NameOf(config, setting.key) + " is empty, and would switch off " + lower +
                           ": remove the empty value, or both if that is meant");
  }
  if (was_set && setting.field == Field(&config.raft.raft_dir))
    config.overridden_raft_dirs.push_back({config.raft.raft_dir, lower});
  std::visit([]<class T>(T* field) { *field = T(); }, setting.field);
  for (const std::string& value : values) {
    const auto done = setting.Assign(value);
    if (!done) return std::unexpected(NameOf(config, setting.key) + ": " + done.error());
  }
  return {};
}

Result ApplyFlags(const std::vector<FlagValue>& flags, Config& config) {
  for (const Setting& setting : SettingsOf(config)) {
    for (const FlagValue& given : flags) {
      if (setting.sources.flag == FlagShape::kNone || setting.FlagName() != given.flag) continue;
      if (auto done = Override(config, setting, {ValueSource::Kind::kFlag, given.flag}, given.values); !done)
        return done;
    }
  }
  return {};
}

// The old short keys win over [log.file] unless they say nothing new (config-and-cli.md §2.1), and flags over both.
void ApplyLogShorthands(Config& config) {
  const auto wins = [&config](const char* key, const char* over) {
    return CameFromFlag(config, key) || !CameFromFlag(config, over);
  };
  const Config defaults;
  if (config.log_level != defaults.log_level && wins("log_level", "log.file.level")) {
    config.log_file.level = config.log_level;
  }
  if (config.log_dir != defaults.log_dir && wins("log_dir", "log.file.dir")) config.log_file.dir = config.log_dir;
}

}  // namespace

Config::Config() {
  for (const Setting& setting : SettingsOf(*this)) setting.Reset();
}

Config DefaultConfig() {
  Config config;
  config.raft.raft_advertise_host = io::HostName().value_or("UnknownHost");
  return config;
}

Result ApplyEnvironment(const Variables& variables, Config& config) {
  config.misspelt_variables = MisspeltVariables(variables);
  for (const Setting& setting : SettingsOf(config)) {
    if (setting.sources.variable == nullptr) continue;
    const auto given = variables.find(setting.sources.variable);
    if (given == variables.end()) continue;
    const auto& [variable, text] = *given;
    const bool is_list = std::holds_alternative<std::vector<std::string>*>(setting.field);
    const std::vector<std::string> values = is_list ? SplitList(text) : std::vector{text};
    const ValueSource source{ValueSource::Kind::kVariable, variable};
    if (auto done = Override(config, setting, source, values); !done) return done;
  }
  return {};
}

std::expected<Config, std::string> LoadConfig(const CommandLine& command_line, const Variables& variables) {
  Config config = DefaultConfig();
  std::string file = command_line.config_file.value_or("");
  const auto variable = variables.find(kConfigFileVariable);
  const bool from_environment = file.empty() && variable != variables.end() && !variable->second.empty();
  if (from_environment) file = variable->second;
  if (file.empty() && command_line.config_file)
    return std::unexpected("`--config-file` is empty: name the file, or remove the flag to go without one");
  if (file.empty()) file = command_line.default_config_file;
  config.config_file = file;
  if (!file.empty()) {
    auto text = io::ReadFile(file);
    if (!text) return std::unexpected(WhyUnreadable(file, from_environment, text.error()));
    if (auto done = ApplyToml(*text, config); !done) return std::unexpected(file + ": " + done.error());
  }
  RETURN_IF_ERROR(ApplyEnvironment(variables, config));
  RETURN_IF_ERROR(ApplyFlags(command_line.flags, config));
  RETURN_IF_ERROR(ReadSecretFiles(config));
  RETURN_IF_ERROR(NormaliseValues(config));
  RETURN_IF_ERROR(CheckBackupKeys(config));
  ApplyLogShorthands(config);
  config.id_was_given = config.sources.contains("raft_config.id");
  return config;
}

std::optional<std::string> GrpcAdvertiseAddress(const Config& config) {
  const auto listen = SplitHostPort(config.grpc_api_address);
  if (!config.grpc_api_advertise_host || !listen) return std::nullopt;
  return ToString(Endpoint{*config.grpc_api_advertise_host, listen->port});
}

}  // namespace metasrv::config
