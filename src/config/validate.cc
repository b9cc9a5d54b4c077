#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "common/escape.h"
#include "common/utf8.h"
#include "config/rules.h"
#include "config/start_check.h"
#include "config/validate_access.h"

namespace metasrv::config {
namespace {

using Result = std::expected<void, std::string>;

constexpr std::uint64_t kClockDriftBoundMaxPpm = 100'000;
constexpr const char* kFormats = ": write json, text or identical";

// The published text has a line of its own, for those who look for it; what to do follows on the next one.
std::unexpected<std::string> Refuse(const std::string& published, const std::string& remedy) {
  return std::unexpected(published + "\n  " + remedy);
}

bool IsLogFormat(const std::string& format) { return format == "json" || format == "text" || format == "identical"; }

Result ValidateSecrets(const RaftConfig& raft) {
  if (raft.raft_secret && raft.raft_secret->empty()) return std::unexpected("`raft_secret` must not be empty");
  return {};
}

Result ValidateAcceptedSecrets(const RaftConfig& raft) {
  if (std::ranges::count(raft.raft_accepted_secrets, std::string()) > 0) {
    return std::unexpected("`raft_accepted_secrets` must not contain an empty secret");
  }
  if (raft.raft_secret_strict.value_or(false) && raft.raft_accepted_secrets.empty()) {
    return std::unexpected(
        "`raft_secret_strict` is enabled but `raft_accepted_secrets` is empty: "
        "the node would reject every incoming raft RPC");
  }
  return {};
}

// Half of a protection would be taken for the whole.
Result ValidateSecurity(const Config& config) {
  if (config.grpc_api_user.has_value() != config.grpc_api_password.has_value()) {
    return std::unexpected("`grpc_api_user` and `grpc_api_password` must be set together");
  }
  if (config.grpc_api_password && config.grpc_api_password->empty()) {
    return std::unexpected("`grpc_api_password` must not be empty");
  }
  const bool grpc_tls = !config.grpc_tls_server_cert.empty() && !config.grpc_tls_server_key.empty();
  if (!config.grpc_tls_client_ca.empty() && !grpc_tls) {
    return std::unexpected("`grpc_tls_client_ca` needs `grpc_tls_server_cert` and `grpc_tls_server_key`");
  }
  const bool admin_tls = !config.admin_tls_server_cert.empty() && !config.admin_tls_server_key.empty();
  if (!config.admin_tls_client_ca.empty() && !admin_tls) {
    return std::unexpected("`admin_tls_client_ca` needs `admin_tls_server_cert` and `admin_tls_server_key`");
  }
  if (config.api_tls_optional && (!config.grpc_tls_client_ca.empty() || !config.admin_tls_client_ca.empty())) {
    return std::unexpected("`api_tls_optional` would admit callers without a certificate; unset it, or the client CAs");
  }
  if (auto valid = ValidateLogins(config); !valid) return valid;
  return ValidateAdminTokens(config);
}

Result ValidateRaftTls(const RaftConfig& raft) {
  const std::array<std::pair<const char*, const std::string*>, 3> files{{{"raft_tls_cert", &raft.raft_tls_cert},
                                                                         {"raft_tls_key", &raft.raft_tls_key},
                                                                         {"raft_tls_ca", &raft.raft_tls_ca}}};
  const auto is_missing = [](const auto& file) { return file.second->empty(); };
  const auto missing = std::ranges::find_if(files, is_missing);
  const auto given = std::ranges::find_if_not(files, is_missing);
  if (missing == files.end()) return {};
  std::string given_key = given != files.end() ? given->first : "";
  if (given_key.empty() && !raft.raft_tls_domain.empty()) given_key = "raft_tls_domain";
  if (given_key.empty() && raft.raft_tls_optional) given_key = "raft_tls_optional";
  if (given_key.empty()) return {};
  return std::unexpected("`" + given_key + "` is set but `" + missing->first +
                         "` is not: TLS between nodes needs `raft_tls_cert`, `raft_tls_key` and `raft_tls_ca`");
}

// Refuses the first unusable address of a list.
Result ValidateTargets(const Config& config, const char* key, const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) {
    const auto target = NormalTarget(address);
    if (!target) return std::unexpected(NameOf(config, key) + " is " + Shown(address) + ": " + target.error());
  }
  return {};
}

bool IsTarget(const std::string& address) { return NormalTarget(address).has_value(); }

// `raft_dir` itself does not count, because the start repeats these checks when it has created the folders in it.
bool HasOtherData(const std::filesystem::path& directory, const Config& config) {
  std::error_code error;  // a missing directory is equivalent to none
  return MayHoldNode(directory) && !std::filesystem::equivalent(directory, config.raft.raft_dir, error);
}

// A relative `raft_dir` begins in the working directory. So a node that is started from another folder than before
// would find no data, and bootstrap an empty cluster. That folder may be any that holds the configuration file.
Result ValidateNoDataAroundFile(const Config& config) {
  namespace fs = std::filesystem;
  const fs::path raft_dir = config.raft.raft_dir;
  if (config.config_file.empty() || raft_dir.is_absolute()) return {};
  std::error_code error;  // a failed call returns an empty path, which has no folders
  const fs::path here = fs::weakly_canonical(fs::absolute(raft_dir, error), error);
  for (const fs::path& file : {fs::absolute(config.config_file, error), fs::canonical(config.config_file, error)}) {
    for (fs::path folder = file.lexically_normal(); folder.has_relative_path();) {
      folder = folder.parent_path();
      const fs::path other = (folder / raft_dir).lexically_normal();
      if (!HasOtherData(other, config)) continue;
      return std::unexpected(NameOf(config, "raft_config.raft_dir") + " is a relative path, and leads to " +
                             Shown(here) +
                             ", which is empty. But from a folder of the configuration file it leads to " +
                             Shown(other) + ", which has data: start the node in " + Shown(folder) +
                             ", or write the absolute path of the directory that you mean");
    }
  }
  return {};
}

// Upstream has ignored KVSRV_RAFT_DIR since January 2026, so a forgotten variable may hide the directory in use.
Result ValidateNoOverriddenData(const Config& config) {
  for (const OverriddenDirectory& other : config.overridden_raft_dirs) {
    if (!HasOtherData(other.path, config)) continue;
    return std::unexpected(NameOf(config, "raft_config.raft_dir") + " leads to " + Shown(config.raft.raft_dir) +
                           ", which is empty, and overrides " + other.setting + ", whose " + Shown(other.path) +
                           " has data: remove the one that you do not mean");
  }
  return {};
}

// A node that already has its identity and data may start with neither option; an empty directory with neither would
// become a second cluster by mistake (config-and-cli.md §6.5).
Result ValidateTopology(const Config& config, bool initialised) {
  const RaftConfig& raft = config.raft;
  const bool joining = !raft.join.empty();
  const char* const demand = "at least one of `single` and `join` needs to be enabled";
  if (raft.single && joining) {
    return Refuse(demand, "both are: " + NameOf(config, "raft_config.single") + " and " +
                              NameOf(config, "raft_config.join") +
                              "; keep `single` for the first node of a new cluster, `join` for every other one");
  }
  if (raft.bootstrap_if_empty && (!joining || raft.learner)) {
    return Refuse("`bootstrap_if_empty` needs `join`, and excludes `learner`",
                  NameOf(config, "raft_config.bootstrap_if_empty") +
                      ": set it on voters only, and name all other nodes in their `join`");
  }
  if (!raft.single && !joining && !initialised) {
    return Refuse(demand, Shown(raft.raft_dir) + ", " + NameOf(config, "raft_config.raft_dir") +
                              ", holds no data: if it should, correct the path or mount its volume; else set `single` "
                              "for the first node of a new cluster, `join` for every other one");
  }
  if (joining && JoinOthers(config).empty() && !initialised) {
    if (auto done = ValidateTargets(config, "raft_config.join", raft.join); !done) return done;
    return Refuse("--join must not be set to itself", NameOf(config, "raft_config.join") +
                                                          ": name other nodes of the cluster, or set `single` instead "
                                                          "if this is its first one");
  }
  if (initialised || (!raft.single && !raft.bootstrap_if_empty)) return {};
  return ValidateNoOverriddenData(config).and_then([&config] { return ValidateNoDataAroundFile(config); });
}

Result ValidateHostName(const Config& config) {
  const auto host = NormalHost(config.raft.raft_advertise_host);
  if (host) return {};
  const char* const key = "raft_config.raft_advertise_host";
  const std::string shown = Shown(config.raft.raft_advertise_host);
  if (config.sources.contains(key)) return std::unexpected(NameOf(config, key) + " is " + shown + ": " + host.error());
  return std::unexpected("this machine's host name is " + shown +
                         " and can not be advertised to other nodes: " + host.error() + ". Set `raft_advertise_host`");
}

Result ValidateSentSecret(const Config& config) {
  const auto secret = HeaderText(config.raft.raft_secret.value_or(""));
  if (secret) return {};
  return std::unexpected(NameOf(config, "raft_config.raft_secret") + ": " + secret.error());
}

}  // namespace

std::expected<void, std::string> ValidateLogFormats(const Config& config) {
  if (!IsLogFormat(config.log_file.format)) {
    return Refuse("Invalid file log format: unknown log format: " + config.log_file.format,
                  NameOf(config, "log.file.format") + kFormats);
  }
  if (!IsLogFormat(config.log_stderr.format)) {
    return Refuse("Invalid stderr log format: unknown log format: " + config.log_stderr.format,
                  NameOf(config, "log.stderr.format") + kFormats);
  }
  return {};
}

std::expected<void, std::string> ValidateAddresses(const Config& config) {
  if (!NormalListenAddress(config.grpc_api_address)) {
    const std::string published = "invalid socket address syntax while parsing " + Printable(config.grpc_api_address);
    const std::string name = NameOf(config, "grpc_api_address");
    // Who typed a flag knows where it is; scripts compare what is said of it with the published text.
    if (CameFromFlag(config, "grpc_api_address")) return std::unexpected(published);
    return Refuse(published, name + ": write <ip>:<port>, an IPv6 address in brackets");
  }
  return ValidateSecurity(config);
}

std::expected<void, std::string> ValidateRaft(const Config& config, bool initialised) {
  const RaftConfig& raft = config.raft;
  if (auto done = ValidateSecrets(raft); !done) return done;
  if (auto done = ValidateRaftTls(raft); !done) return done;
  if (auto done = ValidateRaftTlsPort(raft); !done) return done;
  if (!raft.leave_via.empty()) {
    if (!raft.leave_id) {
      return std::unexpected(
          "`leave_via` is set but `leave_id` is not: the node to remove from the cluster is unknown");
    }
    if (std::ranges::none_of(raft.leave_via, IsTarget)) {
      return ValidateTargets(config, "raft_config.leave_via", raft.leave_via);
    }
    if (auto done = ValidateSentSecret(config); !done) return done;
    return ValidateAcceptedSecrets(raft);
  }
  if (auto done = ValidateAcceptedSecrets(raft); !done) return done;
  if (raft.heartbeat_interval == 0) return std::unexpected("`heartbeat_interval` must be greater than 0");
  if (raft.clock_drift_bound_ppm > kClockDriftBoundMaxPpm) {
    return std::unexpected("`clock_drift_bound_ppm` is " + std::to_string(raft.clock_drift_bound_ppm) +
                           ": clocks that are off by more than " + std::to_string(kClockDriftBoundMaxPpm) +
                           " ppm can not keep a lease; set `read_lease` to false instead");
  }
  if (auto done = ValidateTopology(config, initialised); !done) return done;
  // The host goes into the log even of a single node, and a log entry holds UTF-8 only.
  return initialised && IsUtf8(raft.raft_advertise_host) ? Result() : ValidateForPeers(config);
}

std::expected<void, std::string> ValidateForPeers(const Config& config) {
  if (auto done = ValidateHostName(config); !done) return done;
  return ValidateSentSecret(config);
}

std::vector<std::string> JoinOthers(const Config& config) {
  const RaftConfig& raft = config.raft;
  std::vector<std::string> others = raft.join;
  std::erase_if(others, [&raft](const std::string& address) {
    const auto other = SplitHostPort(address);
    return !IsTarget(address) || other == Endpoint{raft.raft_listen_host, raft.raft_api_port} ||
           other == Endpoint{raft.raft_advertise_host, raft.raft_api_port};
  });
  return others;
}

}  // namespace metasrv::config
