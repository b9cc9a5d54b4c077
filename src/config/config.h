#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/address.h"
#include "server/api/limits.h"

namespace metasrv::config {

// The values of the settings. settings.cc declares their keys, defaults, units and meanings.

struct LogFileConfig {
  bool on = false;
  std::string level;
  std::string dir;
  std::string format;
  std::uint64_t limit = 0;
  std::uint64_t max_size = 0;
};

struct LogStderrConfig {
  bool on = false;
  std::string level = {};
  std::string format = {};
};

struct LogStorageConfig {
  bool on = false;
  std::uint64_t interval = 0;
  std::string stage_name;
  std::string level;
  std::string masked_params;  // [log.storage.params] as JSON without its credentials; empty if the file has none
};

struct RaftConfig {
  std::uint64_t id = 0;
  std::string raft_dir;
  std::string raft_listen_host;
  std::string raft_advertise_host;
  std::uint16_t raft_api_port = 0;
  std::string cluster_name;
  bool single = false;
  std::vector<std::string> join;
  bool bootstrap_if_empty = false;
  bool learner = false;
  std::vector<std::string> leave_via;
  std::optional<std::uint64_t> leave_id;
  std::uint64_t wait_leader_timeout = 0;
  std::uint64_t heartbeat_interval = 0;
  std::uint64_t install_snapshot_timeout = 0;
  std::uint64_t snapshot_logs_since_last = 0;
  std::uint64_t max_applied_log_to_keep = 0;
  std::optional<std::uint64_t> max_applied_log_bytes_to_keep;
  std::uint64_t snapshot_chunk_size = 0;
  std::uint64_t snapshot_send_rate = 0;
  bool snapshot_db_debug_check = false;
  std::uint64_t snapshot_db_block_keys = 0;
  std::uint64_t snapshot_db_block_cache_size = 0;
  std::uint64_t log_cache_max_items = 0;
  std::uint64_t log_cache_capacity = 0;
  std::uint64_t log_wal_chunk_max_records = 0;
  std::uint64_t log_wal_chunk_max_size = 0;
  std::optional<std::uint64_t> compact_immutables_ms;
  std::optional<std::uint64_t> raft_grpc_max_message_size;
  std::optional<std::string> raft_secret;
  std::vector<std::string> raft_accepted_secrets;
  std::optional<bool> raft_secret_strict;
  bool allow_open_raft_port = false;
  std::optional<std::string> raft_secret_file;
  std::optional<std::string> raft_accepted_secrets_file;
  std::optional<std::string> raft_tls_server_cert;
  std::optional<std::string> raft_tls_server_key;
  std::optional<std::uint64_t> raft_tls_port;
  std::optional<std::string> raft_tls_client_root_ca_cert;
  std::optional<std::string> raft_tls_client_domain_name;
  std::string raft_tls_cert;
  std::string raft_tls_key;
  std::string raft_tls_ca;
  bool raft_tls_optional = false;
  std::string raft_tls_domain;
  bool read_lease = false;
  std::uint64_t clock_drift_bound_ppm = 0;
  bool busy_poll = false;
  std::optional<std::string> stop_wait;
  std::string cluster_size_file;
};

// One of [[grpc_auth.credentials]].
struct Credential {
  std::string username;
  std::optional<std::string> password;
  std::optional<std::string> password_file;
  bool read_only = false;
  bool status_only = false;
};

struct GrpcAuthConfig {
  bool is_present = false;
  bool strict = false;
  std::vector<Credential> credentials;
};

// One of [[admin_auth.tokens]].
struct AdminTokenConfig {
  std::string name;
  std::string token;
};

struct AdminAuthConfig {
  bool is_present = false;
  bool strict = false;
  std::vector<AdminTokenConfig> tokens;
};

struct WatchConfig {
  bool on = false;
  std::uint64_t streams_max = 0;
  std::uint64_t streams_per_connection_max = 0;
  std::uint64_t buffer_bytes = 0;
  std::uint64_t memory_bytes = 0;
};

struct BackupConfig {
  std::string url;
  std::optional<std::string> retention;
  std::optional<std::string> full_interval;
  std::optional<std::string> upload_interval;
  std::optional<std::string> log_keep;
  std::optional<std::string> key_file;
  std::optional<std::string> if_empty;
  bool allow_unencrypted = false;

  [[nodiscard]] bool is_on() const { return !url.empty(); }
};

// Arguments of `--cmd kvapi::<op>` (config-and-cli.md §6.7); flags only.
struct KvApiArguments {
  std::vector<std::string> key;
  std::string value;
  std::optional<std::uint64_t> expire_after;
  std::string prefix;
  std::string username = "root";
  std::string password;
};

// Where the value of a setting comes from.
struct ValueSource {
  enum class Kind : std::uint8_t { kFile, kVariable, kFlag };
  Kind kind{};
  std::string name;  // of the file, the environment variable or the flag
};

// A `raft_dir` that a source of higher precedence has replaced.
struct OverriddenDirectory {
  std::string path;
  std::string setting;  // as NameOf gives it
};

// Everything the server can be told, after merging defaults, file, environment and flags.
struct Config {
  Config();  // with the defaults that do not depend on the machine

  std::string cmd;
  std::string config_file;
  std::string tls_min_protocol_version;
  std::vector<std::string> tls_key_exchange_groups;
  std::string admin_api_address;
  std::string admin_tls_server_cert;
  std::string admin_tls_server_key;
  std::string admin_tls_client_ca;
  std::string grpc_api_address;
  std::optional<std::string> grpc_api_advertise_host;
  std::string grpc_tls_server_cert;
  std::string grpc_tls_server_key;
  std::string grpc_tls_client_ca;
  bool api_tls_optional = false;
  std::optional<std::string> grpc_api_user;
  std::optional<std::string> grpc_api_password;
  std::optional<std::string> grpc_api_password_file;
  std::optional<std::uint64_t> grpc_api_token_ttl_secs;
  std::optional<std::string> admin_api_login;
  GrpcAuthConfig grpc_auth;
  AdminAuthConfig admin_auth;
  server::RequestLimits limits;
  std::uint64_t streams_per_connection_max = 0;
  std::optional<std::uint64_t> grpc_api_max_message_size;
  std::optional<std::uint64_t> memory_budget;
  std::optional<std::string> metric_api_address;
  std::string log_level;
  std::string log_dir;
  LogFileConfig log_file;
  LogStderrConfig log_stderr;
  LogStorageConfig log_storage;
  RaftConfig raft;
  WatchConfig watch;
  BackupConfig backup;
  KvApiArguments kvapi;

  bool id_was_given = false;                   // `id` came from somewhere else than the default
  std::map<std::string, ValueSource> sources;  // by Setting::key, of what is not the default
  std::vector<std::string> warnings;           // to be logged once a log exists
  std::vector<std::string> value_warnings;     // about repaired or ignored values; also for standard error
  std::vector<OverriddenDirectory> overridden_raft_dirs;
  // CheckProtections refuses these two (unknown_settings.h).
  std::set<std::string> unknown_keys;
  std::map<std::string, std::string> misspelt_variables;
  // The IP addresses of this machine that `raft_listen_host` stands for, or why there are none. The raft ports bind
  // exactly these. Empty until ResolveRaftHost has run.
  std::expected<std::vector<std::string>, std::string> raft_listen_addresses;
};

// A defaulted configuration; raft_advertise_host is the machine's host name.
[[nodiscard]] Config DefaultConfig();

// Judges every value that does not come from the defaults, and brings it into its normal form. Errors: names key,
// source, value and remedy.
[[nodiscard]] std::expected<void, std::string> NormaliseValues(Config& config);

// Returns whether a flag has set the value of a Setting::key.
[[nodiscard]] bool CameFromFlag(const Config& config, const char* key);

// "`raft_api_port` (environment variable KVSRV_API_PORT)", for messages about the value of a Setting::key.
[[nodiscard]] std::string NameOf(const Config& config, std::string_view key);

// The keys of the settings that were given, but that only upstream uses.
[[nodiscard]] std::vector<std::string> SettingsWithoutEffect(Config config);

// Reads TOML text into `config`; keys that set nothing go to `warnings` or `unknown_keys`. Errors: the parser's or the
// type checker's message.
[[nodiscard]] std::expected<void, std::string> ApplyToml(std::string_view text, Config& config);

using Variables = std::map<std::string, std::string>;
inline constexpr const char* kConfigFileVariable = "METASRV_CONFIG_FILE";

// Applies the variables of config-and-cli.md §4. Errors: names the variable whose value cannot be read.
[[nodiscard]] std::expected<void, std::string> ApplyEnvironment(const Variables& variables, Config& config);

// A flag that was given, with its values (several for lists, one otherwise).
struct FlagValue {
  std::string flag;
  std::vector<std::string> values;
};

// The outcome of reading the command line: what was given, or that the process should print and end.
struct CommandLine {
  std::vector<FlagValue> flags;
  std::optional<std::string> config_file;
  std::string default_config_file = {};  // applies if neither `config_file` nor METASRV_CONFIG_FILE names one
  bool version = false;
  std::optional<std::string> help;  // text for stdout
};

// Errors: message and usage for stderr; the process exits with 2.
[[nodiscard]] std::expected<CommandLine, std::string> ParseCommandLine(int argc, const char* const* argv);

// Merges defaults, file, environment and flags (config-and-cli.md §1) and judges the values. Errors: text for
// `Error: …`, exit 1.
[[nodiscard]] std::expected<Config, std::string> LoadConfig(const CommandLine& command_line,
                                                            const Variables& variables);

// The checks of config-and-cli.md §9 in their order; each error is the exact text.
[[nodiscard]] std::expected<void, std::string> ValidateLogFormats(const Config& config);
[[nodiscard]] std::expected<void, std::string> ValidateAddresses(const Config& config);
// `initialised`: raft_dir holds a node already, which lifts some demands (§6.5, §9).
[[nodiscard]] std::expected<void, std::string> ValidateRaft(const Config& config, bool initialised);

// Refuses the values that only a node with peers needs: a single node that has data starts without them.
[[nodiscard]] std::expected<void, std::string> ValidateForPeers(const Config& config);

// The members to ask for admission: `join` without this node's own addresses and without unusable ones.
[[nodiscard]] std::vector<std::string> JoinOthers(const Config& config);

// `raft_grpc_max_message_size`, or its default.
[[nodiscard]] std::uint64_t RaftMessageBytes(const RaftConfig& raft);

// "host:port" of the client port as others should dial it, if a host to advertise is configured.
[[nodiscard]] std::optional<std::string> GrpcAdvertiseAddress(const Config& config);

// What `--cmd show-config` and /v1/config print: pretty JSON, secrets as "***" (config-and-cli.md §6.6).
[[nodiscard]] std::string ShowConfig(const Config& config);

// The two parts of the start-up banner (config-and-cli.md §5.2), without a final newline each.
[[nodiscard]] std::string BannerStart();
[[nodiscard]] std::string BannerConfig(const Config& config);

}  // namespace metasrv::config
