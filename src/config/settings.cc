// The table of settings. Columns: key, field, default, unit or secrecy, sources, place in `show-config`, help, rule.
#include "config/settings.h"

#include "common/join.h"
#include "common/units.h"
#include "config/backup.h"
#include "io/real/posix/tls_policy.h"
#include "net/server_session.h"
#include "node/options.h"

namespace metasrv::config {
namespace {

using Rows = std::vector<Setting>;
using std::to_string;

constexpr ValueKind kPlain;
constexpr ValueKind kSecret{.is_secret = true};
constexpr ValueKind kBytes{"bytes"};
constexpr ValueKind kMillis{"ms"};
constexpr ValueKind kSeconds{"seconds"};
constexpr ValueKind kEntries{"entries"};

constexpr Sources kFileOnly;
constexpr Sources Flag(const char* variable = nullptr) { return {FlagShape::kValue, variable}; }
constexpr Sources Switch(const char* variable) { return {FlagShape::kSwitch, variable}; }
constexpr Sources Toggle(const char* variable = nullptr) { return {FlagShape::kOptionalValue, variable}; }

constexpr Display Always(const char* path = nullptr) { return {Display::When::kAlways, path}; }
constexpr Display IfSet(const char* path = nullptr) { return {Display::When::kIfSet, path}; }
constexpr Display Through(const char* path) { return {Display::When::kIndirectly, path}; }

// Protobuf's and gRPC's sizes are `int`; below the minimum not even the messages of an idle cluster fit.
constexpr Bounds kMessageBytes{4096, INT32_MAX};
constexpr Bounds kSignedMax{0, INT64_MAX, Bounds::Outside::kClampedSilently};

Rows ProcessRows(Config& c) {
  return {{"cmd", &c.cmd, "", kPlain, Flag(), Always(), "Run a command and exit: ver, show-config, kvapi::OP"},
          {"memory_budget", &c.memory_budget, "", kBytes, Flag("METASRV_MEMORY_BUDGET"), IfSet(),
           "Memory that caches and buffers are sized from; unset: follows the system", Bounds{128 << 20, 1ULL << 50U}},
          {"metric_api_address", &c.metric_api_address, "", kPlain, kFileOnly, IfSet(),
           "A second port, plain HTTP, that serves /metrics", kMetricAddress},
          {"admin_api_address", &c.admin_api_address, "127.0.0.1:28002", kPlain, Flag("ADMIN_API_ADDRESS"),
           Always("admin.api_address"), "IP address and port of the admin port", kAdminAddress},
          {"admin_tls_server_cert", &c.admin_tls_server_cert, "", kPlain, Flag("ADMIN_TLS_SERVER_CERT"),
           Always("admin.tls.cert"), "PEM certificate; with its key, the admin port speaks HTTPS only", kLine},
          {"admin_tls_server_key", &c.admin_tls_server_key, "", kPlain, Flag("ADMIN_TLS_SERVER_KEY"),
           Always("admin.tls.key"), "PEM private key", kLine},
          {"admin_tls_client_ca", &c.admin_tls_client_ca, "", kPlain, Flag("ADMIN_TLS_CLIENT_CA"),
           IfSet("admin.tls.client_ca"), "PEM CAs; clients must present a certificate from them", kLine},
          {"admin_api_login", &c.admin_api_login, "", kPlain, kFileOnly, IfSet("admin.login"),
           "Admin requests that need a login: none, orders (control requests) or all; unset: follows the logins"}};
}

Rows TlsPolicyRows(Config& c) {
  std::vector<std::string> groups;
  for (const io::TlsGroup group : io::TlsPolicy().groups) groups.emplace_back(io::NameOf(group));
  return {
      {"tls_min_protocol_version", &c.tls_min_protocol_version, "1.2", kPlain, Flag("METASRV_TLS_MIN_PROTOCOL_VERSION"),
       Always(), "Oldest version of every TLS connection: 1.2 or 1.3", TextRule{TrimmedText}},
      {"tls_key_exchange_groups", &c.tls_key_exchange_groups, JoinTexts(groups, ","), kCommaList,
       Flag("METASRV_TLS_KEY_EXCHANGE_GROUPS"), Always(), "Groups of every TLS connection, the preferred one first",
       TextRule{TrimmedText}}};
}

// The tokens come last in `show-config`, and after [grpc_auth] in the advice for a misplaced `strict`.
Rows AdminAuthRows(AdminAuthConfig& auth) {
  return {{"admin_auth.strict", &auth.strict, "true", kPlain, kFileOnly, Always("admin.auth.strict"),
           "Refuse a request without an accepted token; with false the node serves, logs and counts it"}};
}

Rows ClientPortRows(Config& c) {
  return {{"grpc_api_address", &c.grpc_api_address, "127.0.0.1:9191", kPlain, Flag("METASRV_GRPC_API_ADDRESS"),
           Through("service.grpc.listen_host"), "IP address and port of the client port", TextRule{GrpcListenText}},
          {"grpc_api_advertise_host", &c.grpc_api_advertise_host, "", kPlain, Flag("METASRV_GRPC_API_ADVERTISE_HOST"),
           Always("service.grpc.advertise_host"), "Host that clients are given; unset: no address", kHostForClients},
          {"grpc_tls_server_cert", &c.grpc_tls_server_cert, "", kPlain, Flag("GRPC_TLS_SERVER_CERT"),
           Always("service.grpc.tls.cert"), "PEM certificate; with its key, the client port speaks TLS only", kLine},
          {"grpc_tls_server_key", &c.grpc_tls_server_key, "", kPlain, Flag("GRPC_TLS_SERVER_KEY"),
           Always("service.grpc.tls.key"), "PEM private key", kLine},
          {"grpc_tls_client_ca", &c.grpc_tls_client_ca, "", kPlain, Flag("GRPC_TLS_CLIENT_CA"),
           IfSet("service.grpc.tls.client_ca"), "PEM CAs; clients must present a certificate from them", kLine},
          {"api_tls_optional", &c.api_tls_optional, "", kPlain, kFileOnly, IfSet("service.grpc.tls.optional"),
           "The client and admin ports also allow plain text, while not every client has TLS"},
          {"grpc_api_max_message_size", &c.grpc_api_max_message_size, to_string(net::ServerOptions().message_bytes_max),
           kBytes, Flag(), Always("service.grpc.max_message_size"), "Largest request of a client", kMessageBytes},
          {"grpc_api_user", &c.grpc_api_user, "", kPlain, kFileOnly, IfSet("service.grpc.login.user"),
           "A read-write login that clients need"},
          {"grpc_api_password", &c.grpc_api_password, "", kSecret, kFileOnly, IfSet("service.grpc.login.password"),
           "Password of grpc_api_user"},
          {"grpc_api_password_file", &c.grpc_api_password_file, "", kPlain, kFileOnly,
           IfSet("service.grpc.login.password_file"), "File with grpc_api_password"},
          {"grpc_auth.strict", &c.grpc_auth.strict, "true", kPlain, kFileOnly, Always("service.grpc.auth.strict"),
           "Refuse a missing or wrong password; with false the handshake admits, logs and counts it"},
          {"grpc_api_token_ttl_secs", &c.grpc_api_token_ttl_secs, "", kSeconds, kFileOnly,
           IfSet("service.grpc.token_ttl_secs"), "Age at which a token is refused"}};
}

Rows LogRows(Config& c) {
  const std::string filter = "Warn,databend_=Info,openraft=Info";
  const std::string directory = "./.databend/logs";
  return {
      {"log_level", &c.log_level, filter, kPlain, Flag("METASRV_LOG_LEVEL"), Through("log.file.level"),
       "Short for log.file.level", kLine},
      {"log_dir", &c.log_dir, directory, kPlain, Flag("METASRV_LOG_DIR"), Through("log.file.dir"),
       "Short for log.file.dir", kLine},
      {"log.file.on", &c.log_file.on, "true", kPlain, Toggle("METASRV_LOG_FILE_ON"), Always(), "Write log files"},
      {"log.file.level", &c.log_file.level, filter, kPlain, Flag("METASRV_LOG_FILE_LEVEL"), Always(),
       "Filter expression", kLine},
      {"log.file.dir", &c.log_file.dir, directory, kPlain, Flag("METASRV_LOG_FILE_DIR"), Always(),
       "Directory of the log files; the node creates it", kLine},
      {"log.file.format", &c.log_file.format, "json", kPlain, Flag("METASRV_LOG_FILE_FORMAT"), Always(),
       "json, text or identical", kLine},
      {"log.file.limit", &c.log_file.limit, "48", kPlain, Flag("METASRV_LOG_FILE_LIMIT"), Always(),
       "Number of files kept; 0 keeps all"},
      {"log.file.max_size", &c.log_file.max_size, to_string(4ULL << 30U), kBytes, Flag("METASRV_LOG_FILE_MAX_SIZE"),
       Always(), "Size at which the node rotates a file", Bounds{1, UINT64_MAX}},
      {"log.stderr.on", &c.log_stderr.on, "", kPlain, Toggle("METASRV_LOG_STDERR_ON"), Always(),
       "Also log to standard error"},
      {"log.stderr.level", &c.log_stderr.level, filter, kPlain, Flag("METASRV_LOG_STDERR_LEVEL"), Always(),
       "Filter expression", kLine},
      {"log.stderr.format", &c.log_stderr.format, "text", kPlain, Flag("METASRV_LOG_STDERR_FORMAT"), Always(),
       "json, text or identical", kLine},
      {"log.storage.on", &c.log_storage.on, "", kPlain, Toggle(), Always("log.history.on"), kNoEffect},
      {"log.storage.interval", &c.log_storage.interval, "2", kPlain, Flag(), Always("log.history.interval"), kNoEffect},
      {"log.storage.stage_name", &c.log_storage.stage_name, "log_1f93b76af0bd4b1d8e018667865fbc65", kPlain, Flag(),
       Always("log.history.stage_name"), kNoEffect},
      {"log.storage.level", &c.log_storage.level, "INFO", kPlain, Flag(), Always("log.history.level"), kNoEffect}};
}

Rows StorageRows(RaftConfig& r, const node::NodeOptions& node) {
  return {
      {"raft_config.raft_listen_host", &r.raft_listen_host, "127.0.0.1", kPlain, Flag("KVSRV_LISTEN_HOST"), Always(),
       "Name or IP address on which the raft port listens", TextRule{NormalHost}},
      {"raft_config.raft_advertise_host", &r.raft_advertise_host, "", kPlain, Flag("KVSRV_ADVERTISE_HOST"), Always(),
       "Host that other nodes dial; unset: the machine's host name", kHostForPeers},
      {"raft_config.raft_api_port", &r.raft_api_port, "28004", kPlain, Flag("KVSRV_API_PORT"), Always(), "Raft port"},
      {"raft_config.raft_dir", &r.raft_dir, "./.databend/meta", kPlain, Flag("KVSRV_RAFT_DIR"), Always(),
       "Data directory", TextRule{DataDirectoryText}},
      {"raft_config.log_cache_max_items", &r.log_cache_max_items, to_string(node.raft.log_cache.items_max), kEntries,
       Flag("KVSRV_LOG_CACHE_MAX_ITEMS"), Always(), "Raft log kept in memory"},
      {"raft_config.log_cache_capacity", &r.log_cache_capacity, to_string(64 << 20), kBytes,
       Flag("KVSRV_LOG_CACHE_CAPACITY"), Always(), "Raft log kept in memory; unset: a share of memory_budget"},
      {"raft_config.log_wal_chunk_max_records", &r.log_wal_chunk_max_records, "100000", kEntries,
       Flag("KVSRV_LOG_WAL_CHUNK_MAX_RECORDS"), Always(), kNoEffect},
      {"raft_config.log_wal_chunk_max_size", &r.log_wal_chunk_max_size, to_string(256 << 20), kBytes,
       Flag("KVSRV_LOG_WAL_CHUNK_MAX_SIZE"), Always(), kNoEffect},
      {"raft_config.snapshot_logs_since_last", &r.snapshot_logs_since_last, to_string(node.snapshot_logs_since_last),
       kEntries, Flag("KVSRV_SNAPSHOT_LOGS_SINCE_LAST"), Always(), "Applied log between flushes of the state"},
      {"raft_config.heartbeat_interval", &r.heartbeat_interval, to_string(node.raft.heartbeat_interval.millis()),
       kMillis, Flag("KVSRV_HEARTBEAT_INTERVAL"), Always(), "Should be the same on every node", Bounds{0, 3'600'000}},
      {"raft_config.install_snapshot_timeout", &r.install_snapshot_timeout, "4000", kMillis,
       Flag("KVSRV_INSTALL_SNAPSHOT_TIMEOUT"), Always(), kNoEffect},
      {"raft_config.max_applied_log_to_keep", &r.max_applied_log_to_keep, to_string(node.max_applied_log_to_keep),
       kEntries, Flag("RAFT_MAX_APPLIED_LOG_TO_KEEP"), Always(), "Log kept behind the durable state"},
      {"raft_config.snapshot_chunk_size", &r.snapshot_chunk_size, to_string(4 << 20), kBytes,
       Flag("RAFT_SNAPSHOT_CHUNK_SIZE"), Always(), "Chunk of a snapshot transfer, capped at 1 MiB"},
      {"raft_config.snapshot_db_debug_check", &r.snapshot_db_debug_check, "true", kPlain,
       Switch("RAFT_SNAPSHOT_DB_DEBUG_CHECK"), Always(), kNoEffect},
      {"raft_config.snapshot_db_block_keys", &r.snapshot_db_block_keys, "8000", kPlain,
       Flag("RAFT_SNAPSHOT_DB_BLOCK_KEYS"), Always(), kNoEffect},
      {"raft_config.snapshot_db_block_cache_size", &r.snapshot_db_block_cache_size, to_string(64 << 20), kBytes,
       Flag("RAFT_SNAPSHOT_DB_BLOCK_CACHE_SIZE"), Always(), "Block cache; unset: a share of memory_budget", kSignedMax},
      {"raft_config.compact_immutables_ms", &r.compact_immutables_ms, "", kMillis,
       Flag("METASRV_COMPACT_IMMUTABLES_MS"), Always(), kNoEffect}};
}

Rows MembershipRows(RaftConfig& r, const node::NodeOptions& node) {
  return {
      {"raft_config.single", &r.single, "", kPlain, Switch("KVSRV_SINGLE"), Always(),
       "Bootstrap a one-node cluster on an empty raft_dir"},
      {"raft_config.join", &r.join, "", kPlain, Flag("METASRV_JOIN"), Always(), "Raft addresses of members to join",
       kPeerAddress},
      {"raft_config.bootstrap_if_empty", &r.bootstrap_if_empty, "", kPlain, Switch("METASRV_BOOTSTRAP_IF_EMPTY"),
       IfSet(), "Bootstrap a cluster if this node and all nodes of `join` are empty"},
      {"raft_config.learner", &r.learner, "", kPlain, Switch("METASRV_LEARNER"), Always(), "Join without a vote"},
      {"raft_config.leave_via", &r.leave_via, "", kPlain, Flag(), Always(), "Members to ask for removal of leave_id",
       kPeerAddress},
      {"raft_config.leave_id", &r.leave_id, "", kPlain, Flag(), Always(), "Node to remove"},
      {"raft_config.id", &r.id, "", kPlain, Flag("KVSRV_ID"), Always(), "Node id that an empty raft_dir gets"},
      {"raft_config.cluster_name", &r.cluster_name, "foo_cluster", kPlain, Flag("CLUSTER_NAME"), Always(),
       "Part of the names of log files; a node joins no cluster with another name, unless one is the default", kLine},
      {"raft_config.wait_leader_timeout", &r.wait_leader_timeout, to_string(node.wait_leader_timeout.millis()), kMillis,
       Flag("KVSRV_WAIT_LEADER_TIMEOUT"), Always(), "How long a start waits for a leader"},
      {"raft_config.raft_grpc_max_message_size", &r.raft_grpc_max_message_size, to_string(RaftMessageBytes({})), kBytes,
       Flag(), Always(), "Largest message between nodes", kMessageBytes}};
}

Rows RaftSecurityRows(RaftConfig& r) {
  return {
      {"raft_config.raft_secret", &r.raft_secret, "", kSecret, Flag(), Always(), "Secret sent with raft calls",
       kRaftSecret},
      {"raft_config.raft_accepted_secrets", &r.raft_accepted_secrets, "", kSecret, Flag(), Always(),
       "Secrets accepted from other nodes", kRaftSecret},
      {"raft_config.raft_secret_strict", &r.raft_secret_strict, "", kPlain, Flag(), Always(),
       "Refuse raft calls without an accepted secret; unset: true if there is a secret"},
      {"raft_config.allow_open_raft_port", &r.allow_open_raft_port, "", kPlain, kFileOnly, IfSet(),
       "Start with logins although neither a secret nor mutual TLS guards the raft port"},
      {"raft_config.raft_secret_file", &r.raft_secret_file, "", kPlain, kFileOnly, IfSet(), "File with raft_secret"},
      {"raft_config.raft_accepted_secrets_file", &r.raft_accepted_secrets_file, "", kPlain, kFileOnly, IfSet(),
       "File with a further accepted secret on each line"},
      {"raft_config.raft_tls_cert", &r.raft_tls_cert, "", kPlain, Flag("RAFT_TLS_CERT"), IfSet(),
       "PEM certificate; with its key and raft_tls_ca, nodes speak mutual TLS", kLine},
      {"raft_config.raft_tls_key", &r.raft_tls_key, "", kPlain, Flag("RAFT_TLS_KEY"), IfSet(), "PEM private key",
       kLine},
      {"raft_config.raft_tls_ca", &r.raft_tls_ca, "", kPlain, Flag("RAFT_TLS_CA"), IfSet(),
       "PEM CAs of the nodes' certificates", kLine},
      {"raft_config.raft_tls_domain", &r.raft_tls_domain, "", kPlain, Flag("RAFT_TLS_DOMAIN"), IfSet(),
       "Name in every node's certificate; unset: the host that is dialled", TextRule{HeaderText}},
      {"raft_config.raft_tls_server_cert", &r.raft_tls_server_cert, "", kPlain, kFileOnly, IfSet(),
       "PEM certificate of the second raft port"},
      {"raft_config.raft_tls_server_key", &r.raft_tls_server_key, "", kPlain, kFileOnly, IfSet(), "PEM private key"},
      {"raft_config.raft_tls_port", &r.raft_tls_port, "", kPlain, kFileOnly, IfSet(), "A second raft port, with TLS"},
      {"raft_config.raft_tls_client_root_ca_cert", &r.raft_tls_client_root_ca_cert, "", kPlain, kFileOnly, IfSet(),
       "PEM CAs; with them the node dials the second raft port of its peers"},
      {"raft_config.raft_tls_client_domain_name", &r.raft_tls_client_domain_name, "", kPlain, kFileOnly, IfSet(),
       "Name in the certificate of a peer's second raft port; unset: the host that is dialled"},
      {"raft_config.raft_tls_optional", &r.raft_tls_optional, "", kPlain, Flag("RAFT_TLS_OPTIONAL"), IfSet(),
       "Also allow plain text, while not every node has mutual TLS"}};
}

Rows TuningRows(RaftConfig& r, const node::NodeOptions& node) {
  return {
      {"raft_config.max_applied_log_bytes_to_keep", &r.max_applied_log_bytes_to_keep, to_string(node.keep_log_bytes),
       kBytes, Flag("RAFT_MAX_APPLIED_LOG_BYTES_TO_KEEP"), IfSet(), "Caps max_applied_log_to_keep", kSignedMax},
      {"raft_config.read_lease", &r.read_lease, "", kPlain, kFileOnly, IfSet(),
       "The leader answers reads under a lease, without a quorum round"},
      {"raft_config.clock_drift_bound_ppm", &r.clock_drift_bound_ppm, to_string(node.raft.clock_drift_bound_ppm),
       ValueKind{"ppm"}, kFileOnly, IfSet(), "Largest clock drift of any node, for read_lease; at most 100000"},
      {"raft_config.busy_poll", &r.busy_poll, "true", kPlain, kFileOnly, IfSet(),
       "Do not sleep while single writes follow each other within 0.6 ms"},
      {"raft_config.stop_wait", &r.stop_wait, "", kDurationText, kFileOnly, IfSet(),
       "Longest delay of a stop while the quorum needs this node; unset: none", TextRule{DurationText}},
      {"raft_config.cluster_size_file", &r.cluster_size_file, "", kPlain, kFileOnly, IfSet(),
       "File with a number N: the leader removes members from id N on when they stop", kLine},
      {"raft_config.snapshot_send_rate", &r.snapshot_send_rate, "", ValueKind{"bytes/s"}, Flag(), IfSet(),
       "Rate of outgoing snapshots; 0: no limit", kSignedMax}};
}

Rows LimitRows(Config& c, const node::WatchLimits& watch, const server::RequestLimits& request) {
  const auto limit = [](const char* key, std::uint64_t* field, std::uint64_t by_default, ValueKind kind,
                        const char* help, decltype(Setting::rule) rule = {}) {
    return Setting{key, field, to_string(by_default), kind, kFileOnly, IfSet(), help, rule};
  };
  return {
      {"watch.on", &c.watch.on, "true", kPlain, kFileOnly, IfSet(), "Accept watches"},
      limit("watch.streams_max", &c.watch.streams_max, watch.watches_max, kPlain, "Open watches of the node"),
      limit("watch.streams_per_connection_max", &c.watch.streams_per_connection_max, 16384, kPlain,
            "Open watches of a connection"),
      limit("watch.buffer_bytes", &c.watch.buffer_bytes, watch.buffer_bytes, kBytes, "Changes queued for one watch"),
      limit("watch.memory_bytes", &c.watch.memory_bytes, watch.memory_bytes, kBytes,
            "Changes queued for all watches; unset: a share of memory_budget"),
      limit("grpc_limits.key_bytes_max", &c.limits.key_bytes_max, request.key_bytes_max, kBytes, "A written key"),
      limit("grpc_limits.value_bytes_max", &c.limits.value_bytes_max, request.value_bytes_max, kBytes,
            "A written value"),
      limit("grpc_limits.txn_operations_max", &c.limits.txn_operations_max, request.txn_operations_max, kPlain,
            "Operations of a transaction"),
      limit("grpc_limits.txn_conditions_max", &c.limits.txn_conditions_max, request.txn_conditions_max, kPlain,
            "Conditions of a transaction"),
      limit("grpc_limits.txn_expressions_max", &c.limits.txn_expressions_max, request.txn_expressions_max, kPlain,
            "AND and OR expressions of a transaction"),
      limit("grpc_limits.txn_branches_max", &c.limits.txn_branches_max, request.txn_branches_max, kPlain,
            "Branches of a transaction"),
      // The keys of a short read are not counted, and HTTP/2 counts streams in 31 bits.
      limit("grpc_limits.read_keys_max", &c.limits.read_keys_max, request.read_keys_max, ValueKind{"keys"},
            "An MGetKV; at least 10000, and 0 means the default", Bounds{10'000, UINT64_MAX}),
      limit("grpc_limits.streams_per_connection_max", &c.streams_per_connection_max, 100'000, ValueKind{"streams"},
            "Calls at a time on one connection, watches included; further calls wait", Bounds{0, INT32_MAX})};
}

Rows BackupRows(BackupConfig& b, const archive::ArchiverOptions& archiver) {
  return {{"backup.url", &b.url, "", kPlain, Flag("METASRV_BACKUP_URL"), Always(),
           "Archive for continuous backup: s3://BUCKET/PREFIX, file:///PATH or /PATH"},
          {"backup.retention", &b.retention, FormatDuration(archiver.retention), kDurationText,
           Flag("METASRV_BACKUP_RETENTION"), Always(), "How far back a restore can go", TextRule{DurationText}},
          {"backup.full_interval", &b.full_interval, FormatDuration(archiver.full_interval), kDurationText,
           Flag("METASRV_BACKUP_FULL_INTERVAL"), Always(), "Time between full backups", TextRule{DurationText}},
          {"backup.upload_interval", &b.upload_interval, FormatDuration(archiver.upload_interval), kDurationText,
           Flag("METASRV_BACKUP_UPLOAD_INTERVAL"), Always(), "Time between uploads of the log", TextRule{DurationText}},
          {"backup.log_keep", &b.log_keep, kDefaultLogKeep, kSizeText, Flag("METASRV_BACKUP_LOG_KEEP"), Always(),
           "Log kept on disk while the archive is unreachable", TextRule{SizeText}},
          {"backup.key_file", &b.key_file, "", kPlain, Flag("METASRV_BACKUP_KEY_FILE"), Always(),
           "File with the key that encrypts the archive", TextRule{LineText}},
          {"backup.allow_unencrypted", &b.allow_unencrypted, "", kPlain, Switch("METASRV_BACKUP_ALLOW_UNENCRYPTED"),
           IfSet(), "Archive to a bucket without a key"},
          {"backup.if_empty", &b.if_empty, "refuse", kPlain, Flag("METASRV_BACKUP_IF_EMPTY"), IfSet(),
           "What an empty first node does when the archive holds a cluster: refuse, restore or start",
           TextRule{IfEmptyText}}};
}

Rows ArgumentRows(KvApiArguments& k) {
  const Display hidden = Through("");
  return {{".key", &k.key, "", kPlain, Flag(), hidden, "Keys of --cmd kvapi::*", TextRule{Utf8Text}},
          {".value", &k.value, "", kPlain, Flag(), hidden, "Value of --cmd kvapi::upsert"},
          // A larger time in seconds would be read as one in milliseconds (kv-semantics.md §4.1).
          {".expire_after", &k.expire_after, "", kSeconds, Flag(), hidden, "Lifetime for --cmd kvapi::upsert",
           Bounds{0, 90'000'000'000, Bounds::Outside::kRefused}},
          {".prefix", &k.prefix, "", kPlain, Flag(), hidden, "Prefix of --cmd kvapi::list", TextRule{Utf8Text}},
          {".username", &k.username, KvApiArguments().username, kPlain, Flag(), hidden, "User of --cmd kvapi::*",
           TextRule{Utf8Text}},
          {".password", &k.password, "", kSecret, Flag(), hidden, "Password of --cmd kvapi::*", TextRule{Utf8Text}}};
}

}  // namespace

std::vector<Setting> SettingsOf(Config& config) {
  const node::NodeOptions node;
  Rows all;
  for (const Rows& rows :
       {ProcessRows(config), ClientPortRows(config), AdminAuthRows(config.admin_auth), TlsPolicyRows(config),
        LogRows(config), StorageRows(config.raft, node), MembershipRows(config.raft, node),
        RaftSecurityRows(config.raft), TuningRows(config.raft, node), LimitRows(config, node.watch, {}),
        BackupRows(config.backup, {}), ArgumentRows(config.kvapi)}) {
    all.insert(all.end(), rows.begin(), rows.end());
  }
  return all;
}

std::vector<Setting> SettingsOf(Credential& credential) {
  return {
      {"grpc_auth.credentials.username", &credential.username, "", kPlain, kFileOnly, Always("username"),
       "Unique, and not empty"},
      {"grpc_auth.credentials.password", &credential.password, "", kSecret, kFileOnly, Always("password"), "Not empty"},
      {"grpc_auth.credentials.read_only", &credential.read_only, "", kPlain, kFileOnly, IfSet("read_only"),
       "The login can only get, list, watch, export and ask for the status"},
      {"grpc_auth.credentials.status_only", &credential.status_only, "", kPlain, kFileOnly, IfSet("status_only"),
       "The login can only read metrics and status, and no key. It wins over `read_only`"},
      {"grpc_auth.credentials.password_file", &credential.password_file, "", kPlain, kFileOnly, IfSet("password_file"),
       "File with the password"}};
}

std::vector<Setting> SettingsOf(AdminTokenConfig& token) {
  return {{"admin_auth.tokens.name", &token.name, "", kPlain, kFileOnly, Always("name"),
           "Stands for the token in logs and metrics; unique, and not empty"},
          {"admin_auth.tokens.token", &token.token, "", kSecret, kFileOnly, Always("token"),
           "At least 32 visible ASCII characters; no other token, password or raft secret"}};
}

std::vector<std::string> SettingsWithoutEffect(Config config) {
  std::vector<std::string> keys;
  for (const Setting& setting : SettingsOf(config)) {
    if (std::string_view(setting.help) == kNoEffect && config.sources.contains(setting.key))
      keys.push_back(setting.key);
  }
  return keys;
}

std::vector<std::string> NamedFiles(Config config) {
  std::vector<std::string> paths;
  for (const Setting& setting : SettingsOf(config)) {
    const std::string& key = setting.key;
    if (!key.ends_with("_file") && !key.ends_with("_cert") && !key.ends_with("_key") && !key.ends_with("_ca")) continue;
    if (const auto* path = std::get_if<std::string*>(&setting.field)) paths.push_back(**path);
    if (const auto* path = std::get_if<std::optional<std::string>*>(&setting.field))
      paths.push_back((*path)->value_or(""));
  }
  for (const Credential& login : config.grpc_auth.credentials) paths.push_back(login.password_file.value_or(""));
  std::erase(paths, "");
  return paths;
}

std::uint64_t RaftMessageBytes(const RaftConfig& raft) {
  return raft.raft_grpc_max_message_size.value_or(net::ServerOptions().message_bytes_max);
}

}  // namespace metasrv::config
