#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "common/escape.h"
#include "common/join.h"
#include "common/units.h"
#include "config/settings.h"
#include "server/api/version.h"

namespace metasrv::config {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kRedacted = "***";

template <class T>
Json ToJson(const T& value) {
  return value;
}

template <class T>
Json ToJson(const std::optional<T>& value) {
  return value ? Json(*value) : Json(nullptr);
}

// Durations appear in their normal form and sizes in bytes, both with their default.
Json ValueOf(const Setting& setting) {
  Json value = std::visit([](const auto* field) { return ToJson(*field); }, setting.field);
  if (setting.kind.is_secret && value.is_array()) return std::vector<std::string>(value.size(), kRedacted);
  if (setting.kind.is_secret && !value.is_null()) return kRedacted;
  const std::string text = value.is_string() ? value.get<std::string>() : setting.default_text;
  if (setting.kind == kDurationText) return FormatDuration(ParseDuration(text).value_or(Duration()));
  if (setting.kind == kSizeText) return ParseSize(text).value_or(0);
  return value;
}

bool IsShown(const Setting& setting, const Config& config) {
  if (setting.display.when != Display::When::kIfSet) return setting.display.when == Display::When::kAlways;
  // Credentials, and secrets that were read from their files, have no entry in `sources`.
  return config.sources.contains(setting.key) || (setting.has_value() && setting.default_text.empty());
}

void AddSettings(const std::vector<Setting>& settings, const Config& config, Json& json) {
  for (const Setting& setting : settings) {
    if (!IsShown(setting, config)) continue;
    std::string pointer = "/" + setting.JsonPath();
    std::ranges::replace(pointer, '.', '/');
    json[Json::json_pointer(pointer)] = ValueOf(setting);
  }
}

const char* Bool(bool value) { return value ? "true" : "false"; }

std::string TopologyText(const RaftConfig& raft) {
  if (raft.single) return "single";
  std::string text = "join [";
  for (const std::string& address : raft.join) {
    if (!text.ends_with('[')) text += ", ";
    text += '"' + address + '"';
  }
  return text + "]";
}

void AppendLogBanner(const Config& c, std::ostringstream& out) {
  const LogFileConfig& file = c.log_file;
  out << "Log   File:   enabled=" << Bool(file.on) << ", level='" << Printable(file.level)
      << "', dir=" << Printable(file.dir) << ", format=" << file.format << ", limit=" << file.limit
      << ", max_file_size=" << file.max_size << "\n"
      << "      Stderr: enabled=" << Bool(c.log_stderr.on) << ", level=" << Printable(c.log_stderr.level)
      << ", format=" << c.log_stderr.format << "\n";
  if (c.log_storage.on) out << "    Storage: true\n";
}

std::string AdminAuthText(const AdminAuthConfig& auth) {
  if (!auth.is_present) return "not configured";
  std::vector<std::string> names;
  for (const AdminTokenConfig& token : auth.tokens) names.push_back(Printable(token.name));
  return std::string(auth.strict ? "strict" : "permissive") + "; tokens: " + JoinTexts(names, ", ");
}

void AppendAddressBanner(const Config& c, std::ostringstream& out) {
  const RaftConfig& raft = c.raft;
  out << "HTTP API listen at: " << c.admin_api_address << "\n"
      << "Admin API auth: " << AdminAuthText(c.admin_auth) << "\n"
      << "gRPC API listen at: " << c.grpc_api_address << " advertise: " << GrpcAdvertiseAddress(c).value_or("-") << "\n"
      << "Raft API listen at: " << ToString(Endpoint{raft.raft_listen_host, raft.raft_api_port})
      << " advertise: " << Printable(ToString(Endpoint{raft.raft_advertise_host, raft.raft_api_port})) << "\n"
      << "Raft API max message: " << RaftMessageBytes(raft) / (1024 * 1024) << "MB\n";
}

}  // namespace

std::string ShowConfig(const Config& config) {
  // The released order of the top level, and the values that no row has.
  Json json = {{"cmd", nullptr},
               {"config_file", config.config_file},
               {"log", nullptr},
               {"tls_min_protocol_version", nullptr},
               {"tls_key_exchange_groups", nullptr},
               {"admin", nullptr}};
  const auto listen = SplitHostPort(config.grpc_api_address);
  json["service"]["grpc"] = {{"listen_host", listen ? Json(listen->host) : Json(nullptr)},
                             {"listen_port", listen ? Json(listen->port) : Json(nullptr)}};
  json["service"]["raft_config"]["config_id"] = "";
  Config copy = config;
  AddSettings(SettingsOf(copy), config, json);
  Json& credentials = json["service"]["grpc"]["auth"]["credentials"] = Json::array();
  for (Credential& credential : copy.grpc_auth.credentials) {
    AddSettings(SettingsOf(credential), config, credentials.emplace_back());
  }
  if (!config.grpc_auth.is_present) json["service"]["grpc"].erase("auth");
  Json tokens = Json::array();
  for (AdminTokenConfig& token : copy.admin_auth.tokens) AddSettings(SettingsOf(token), config, tokens.emplace_back());
  Json& admin_auth = json["admin"]["auth"];
  admin_auth = config.admin_auth.is_present ? Json{{"tokens", tokens}, {"strict", admin_auth["strict"]}} : Json();
  if (const std::string& params = config.log_storage.masked_params; !params.empty())
    json["log"]["history"]["storage_params"] = Json::parse(params);
  if (!config.backup.is_on()) json.erase("backup");
  return json.dump(2, ' ', false, Json::error_handler_t::replace);
}

std::string BannerStart() {
  std::ostringstream out;
  out << "Databend Metasrv\n\n"
      << "Version: v" << BuildName() << "-simd(" << kCompiler << "-" << kBuildTime << ")\n"
      << "Working DataVersion: " << server::kDataVersionLong << "\n\n"
      << "Raft Feature set:\n"
      << "    Server Provide: { append:v0, install_snapshot:v3, install_snapshot:v4, vote:v0, vote:v1 }\n"
      << "    Client Require: { append:v0, install_snapshot:v3, vote:v0 }\n";
  return out.str();
}

std::string BannerConfig(const Config& config) {
  const RaftConfig& raft = config.raft;
  const std::string directory = Printable(raft.raft_dir);
  std::ostringstream out;
  out << "Disk  Data: " << server::kDataVersionLong << "; Upgrading: None\n"
      << "      Dir: " << directory << "\n\n";
  AppendLogBanner(config, out);
  out << "Raft  Id: " << raft.id << "; Cluster: " << Printable(raft.cluster_name) << "\n"
      << "      Dir: " << directory << "\n"
      << "      Status: " << Printable(TopologyText(raft)) << "\n\n";
  if (config.backup.is_on()) {
    out << "Archive: " << Printable(config.backup.url) << (config.backup.key_file ? ", encrypted" : ", not encrypted")
        << "\n\n";
  }
  AppendAddressBanner(config, out);
  return out.str();
}

}  // namespace metasrv::config
