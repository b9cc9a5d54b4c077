#include "server/config/config.h"

#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <limits>
#include <utility>

#include "client/read_file.h"
#include "server/config/backup.h"
#include "server/config/rules.h"
#include "server/config/validate_access.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

std::string HostName() {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0 || name[0] == '\0') return "UnknownHost";
  return name.data();
}

std::expected<std::uint64_t, std::string> ParseNumber(const std::string& text, std::uint64_t max) {
  if (text.empty()) return std::unexpected("a number is missing; write one, or remove the setting");
  std::uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [parsed, error] = std::from_chars(text.data(), end, value);
  if (parsed != end) return std::unexpected("invalid digit found in " + Shown(text) + "; write a number, digits only");
  if (error != std::errc() || value > max) {
    return std::unexpected("number too large: " + Shown(text) + "; write one up to " + std::to_string(max));
  }
  return value;
}

std::expected<bool, std::string> ParseBool(const std::string& text) {
  if (text == "true") return true;
  if (text == "false") return false;
  return std::unexpected("expected `true` or `false`, got " + Shown(text));
}

template <class Number>
Result AssignNumber(auto* field, const std::string& text) {
  auto number = ParseNumber(text, std::numeric_limits<Number>::max());
  if (!number) return std::unexpected(number.error());
  *field = static_cast<Number>(*number);
  return {};
}

Result AssignBool(auto* field, const std::string& text) {
  auto value = ParseBool(text);
  if (!value) return std::unexpected(value.error());
  *field = *value;
  return {};
}

struct TextAssigner {
  const std::string& text;
  Result operator()(std::string* field) const { return *field = text, Result{}; }
  Result operator()(std::optional<std::string>* field) const { return *field = text, Result{}; }
  Result operator()(std::vector<std::string>* field) const { return field->push_back(text), Result{}; }
  Result operator()(std::uint64_t* field) const { return AssignNumber<std::uint64_t>(field, text); }
  Result operator()(std::uint16_t* field) const { return AssignNumber<std::uint16_t>(field, text); }
  Result operator()(std::optional<std::uint64_t>* field) const { return AssignNumber<std::uint64_t>(field, text); }
  Result operator()(bool* field) const { return AssignBool(field, text); }
  Result operator()(std::optional<bool>* field) const { return AssignBool(field, text); }
};

// The text of the reason is upstream's; the file's name, who named it and the remedy are added.
std::string WhyUnreadable(const std::string& path, bool from_environment, const std::error_code& reason) {
  std::string text = reason.message() + " (os error " + std::to_string(reason.value()) + "): " + Printable(path);
  if (from_environment) text += " (environment variable METASRV_CONFIG_FILE)";
  if (reason == std::errc::is_a_directory) text += "; the configuration is a file: name the one in this directory";
  if (reason == std::errc::file_too_large) text += "; this is no configuration: name the TOML file";
  if (reason == std::errc::permission_denied) text += "; let the user of this process read it";
  return text;
}

// A list flag replaces whatever the earlier sources said.
void ClearList(const Field& field) {
  if (auto* const* list = std::get_if<std::vector<std::string>*>(&field)) (*list)->clear();
}

Result ApplyFlags(const std::vector<FlagValue>& flags, Config& config) {
  const auto settings = SettingsOf(config);
  for (const FlagValue& given : flags) {
    for (const Setting& setting : settings) {
      if (setting.shape == FlagShape::kNone || setting.FlagName() != given.flag) continue;
      ClearList(setting.field);
      for (const std::string& value : given.values) {
        if (auto done = AssignText(setting.field, value); !done) return done;
      }
      if (given.flag == "--id") config.id_was_given = true;
      config.sources[setting.key] = "flag " + given.flag;
    }
  }
  return {};
}

bool CameFromFlag(const Config& config, const char* key) {
  const auto source = config.sources.find(key);
  return source != config.sources.end() && source->second.starts_with("flag");
}

// The old short keys win over [log.file] unless they say nothing new (config-and-cli.md §2.1), and flags over both.
void ApplyLogShorthands(Config& config) {
  const auto wins = [&config](const char* key, const char* over) {
    return CameFromFlag(config, key) || !CameFromFlag(config, over);
  };
  if (config.log_level != kDefaultLogFilter && wins("log_level", "log.file.level")) {
    config.log_file.level = config.log_level;
  }
  if (config.log_dir != kDefaultLogDir && wins("log_dir", "log.file.dir")) config.log_file.dir = config.log_dir;
}

}  // namespace

Config DefaultConfig() {
  Config config;
  config.raft.raft_advertise_host = HostName();
  return config;
}

std::expected<void, std::string> AssignText(const Field& field, const std::string& text) {
  return std::visit(TextAssigner{text}, field);
}

std::optional<std::string> ReadProcessEnvironment(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr) return std::nullopt;
  return value;
}

std::expected<Config, std::string> LoadConfig(const CommandLine& command_line, const EnvironmentReader& environment) {
  Config config = DefaultConfig();
  const bool from_environment = command_line.config_file.empty();
  const std::string file =
      from_environment ? environment("METASRV_CONFIG_FILE").value_or("") : command_line.config_file;
  config.config_file = file;
  if (!file.empty()) {
    auto text = client::ReadFile(file);
    if (!text) return std::unexpected(WhyUnreadable(file, from_environment, text.error()));
    if (auto done = ApplyToml(*text, config); !done) return std::unexpected(file + ": " + done.error());
  }
  if (auto done = ApplyEnvironment(environment, config); !done) return std::unexpected(done.error());
  if (auto done = ApplyFlags(command_line.flags, config); !done) return std::unexpected(done.error());
  if (auto done = ReadSecretFiles(config); !done) return std::unexpected(done.error());
  if (auto done = NormaliseValues(config); !done) return std::unexpected(done.error());
  if (auto done = CheckBackupKeys(config); !done) return std::unexpected(done.error());
  ApplyLogShorthands(config);
  return config;
}

std::optional<std::string> GrpcAdvertiseAddress(const Config& config) {
  const auto listen = SplitHostPort(config.grpc_api_address);
  if (!config.grpc_api_advertise_host || !listen) return std::nullopt;
  return ToString(Endpoint{*config.grpc_api_advertise_host, listen->port});
}

std::string AdminAddressForTools(const Config& config) {
  Endpoint address = SplitHostPort(config.admin_api_address).value();
  if (address.host == "0.0.0.0" || address.host == "[::]") address.host = config.raft.raft_advertise_host;
  const bool has_tls = !config.admin_tls_server_cert.empty() && !config.admin_tls_server_key.empty();
  return (has_tls ? "https://" : "") + ToString(address);
}

}  // namespace metasrv::server
