#include "process/server_options.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/units.h"
#include "config/access.h"
#include "config/backup.h"
#include "config/raft_tls.h"
#include "config/site.h"

namespace metasrv {
namespace {

// Larger pieces would hold up the heartbeats behind them.
constexpr std::uint64_t kChunkBytesMax = 1024 * 1024;
constexpr Duration kSnapshotPause = Duration::Seconds(10);
// The process must end well before the deadline of SetExitDeadline.
constexpr Duration kRefusalNotice = Duration::Seconds(5);
// Besides one request of the largest size, the intake always has room for two HTTP/2 stream windows.
constexpr std::size_t kIntakeSlackBytes = std::size_t{8} << 20U;
// One connection may hold this fraction of the port's unread answers before its next requests wait.
constexpr std::size_t kAnswerShares = 4;

// Milliseconds that would overflow a Duration are as good as forever.
Duration Millis(std::uint64_t ms) {
  constexpr std::uint64_t kYearMs = 365ULL * 24 * 3600 * 1000;
  return Duration::Millis(static_cast<std::int64_t>(std::min(ms, kYearMs)));
}

// Requires: each address has a port.
std::vector<Endpoint> ToEndpoints(const std::vector<std::string>& addresses) {
  std::vector<Endpoint> endpoints;
  for (const std::string& address : addresses) endpoints.push_back(SplitHostPort(address).value());
  return endpoints;
}

node::NodeOptions ToNodeOptions(const config::Config& config, const config::MemoryPlan& memory) {
  const config::RaftConfig& raft = config.raft;
  node::NodeOptions options;
  options.raft.id = NodeId(raft.id);
  options.raft.heartbeat_interval = Millis(raft.heartbeat_interval);
  options.raft.election_timeout_min = options.raft.heartbeat_interval * 2;
  options.raft.election_timeout_max = options.raft.heartbeat_interval * 3;
  options.raft.log_cache = {.bytes_max = memory.log_cache, .items_max = raft.log_cache_max_items};
  options.raft.lease = raft.read_lease;
  options.raft.clock_drift_bound_ppm = static_cast<std::uint32_t>(raft.clock_drift_bound_ppm);
  options.raft_advertise = {raft.raft_advertise_host, raft.raft_api_port};
  options.grpc_advertise = config::GrpcAdvertiseAddress(config);
  if (const auto address = config::RaftTlsAdvertiseAddress(raft)) options.raft_tls_advertise = ToString(*address);
  options.single = raft.single;
  options.join = ToEndpoints(config::JoinOthers(config));
  options.bootstrap_delay = node::kBootstrapDelay;
  options.site = config::SiteOf(config);
  options.bootstrap_if_empty = raft.bootstrap_if_empty;
  if (raft.cluster_name != config::Config().raft.cluster_name) options.cluster_name = raft.cluster_name;
  options.learner = raft.learner;
  options.wait_leader_timeout = Millis(raft.wait_leader_timeout);
  options.snapshot_logs_since_last = std::max<std::uint64_t>(raft.snapshot_logs_since_last, 1);
  options.snapshot_pause = kSnapshotPause;
  options.max_applied_log_to_keep = raft.max_applied_log_to_keep;
  // Room for the envelope around an entry or a piece of a snapshot (config-and-cli.md §7.4).
  const std::uint64_t message_bytes = config::RaftMessageBytes(raft);
  const std::uint64_t payload_bytes = message_bytes / 10 * 9;
  options.command_bytes_max = payload_bytes;
  options.raft.append_bytes_max = std::min<std::size_t>(options.raft.append_bytes_max, payload_bytes);
  options.snapshot_chunk_bytes =
      std::clamp<std::uint64_t>(raft.snapshot_chunk_size, 1, std::min(payload_bytes / 2, kChunkBytesMax));
  options.snapshot_rate_bytes = raft.snapshot_send_rate;
  options.watch = {config.watch.on, config.watch.streams_max, config.watch.buffer_bytes, memory.watches};
  options.pending_bytes_max = memory.pending_writes;
  options.raft.uncommitted_bytes_max =
      std::min<std::size_t>(options.raft.uncommitted_bytes_max, memory.decoded + payload_bytes);
  options.keep_log_bytes = raft.max_applied_log_bytes_to_keep.value_or(options.keep_log_bytes);
  options.keep_for_archive_bytes = config::LogKeepBytes(config.backup);
  options.reply_bytes_max =
      std::max({options.reply_bytes_max, message_bytes, config.grpc_api_max_message_size.value_or(0)});
  return options;
}

// `streams_max`: calls of one connection at a time; 0: no limit.
server::GrpcPortOptions ToPortOptions(std::optional<std::uint64_t> message_bytes_max, std::uint64_t streams_max,
                                      const config::MemoryPlan& memory) {
  net::ServerOptions session;
  session.message_bytes_max = message_bytes_max.value_or(session.message_bytes_max);
  session.streams_max = static_cast<std::uint32_t>(std::min<std::uint64_t>(streams_max, UINT32_MAX));
  session.answers_bytes_max = std::min<std::size_t>(session.answers_bytes_max, memory.answers / kAnswerShares);
  return {session,
          std::max<std::size_t>(memory.intake, session.message_bytes_max + kIntakeSlackBytes),
          {.decoded_bytes_max = memory.decoded, .answers_bytes_max = memory.answers, .calls_max = memory.calls}};
}

rpc::PeerTransportOptions ToPeerOptions(const config::RaftConfig& raft, const config::MemoryPlan& memory) {
  rpc::PeerTransportOptions peers;
  peers.message_bytes_max = raft.raft_grpc_max_message_size.value_or(peers.message_bytes_max);
  peers.queue_bytes_max = memory.peer_queue;
  peers.explain = std::bind_front(config::ExplainUnreachable, raft);
  return peers;
}

std::optional<server::ArchiveOptions> ToArchiveOptions(const config::BackupConfig& backup,
                                                       const config::MemoryPlan& memory) {
  if (!backup.is_on()) return std::nullopt;
  archive::ArchiverOptions options = config::ArchiverOptionsOf(backup);
  options.log_object_bytes = memory.archive_object;
  options.full_step_bytes = std::min(options.full_step_bytes, options.log_object_bytes);
  server::ArchiveOptions archive{options};
  if (backup.if_empty == "start") archive.if_empty = server::IfEmpty::kStart;
  if (backup.if_empty == "restore") archive.if_empty = server::IfEmpty::kRestore;
  return archive;
}

}  // namespace

server::ServerOptions ToServerOptions(const config::Config& config, const config::MemoryPlan& memory) {
  const auto valid_with_peers = ValidateForPeers(config);
  return {.node = ToNodeOptions(config, memory),
          .refusal_with_peers = valid_with_peers ? "" : valid_with_peers.error(),
          .peers = ToPeerOptions(config.raft, memory),
          .raft_port = ToPortOptions(config.raft.raft_grpc_max_message_size, memory.calls, memory),
          .client_port = ToPortOptions(config.grpc_api_max_message_size, config.streams_per_connection_max, memory),
          .client_limits = {RequestLimitsOf(config, memory), config.watch.streams_per_connection_max},
          .top_bytes = memory.top,
          .gate = config::GateOptionsOf(config),
          .archive = ToArchiveOptions(config.backup, memory),
          .stop_wait = config.raft.stop_wait ? ParseDuration(*config.raft.stop_wait).value() : Duration(),
          .refusal_notice = kRefusalNotice,
          .has_declared_size = !config.raft.cluster_size_file.empty(),
          .cluster_name = config.raft.cluster_name,
          .access = config::DescribeAccess(config),
          .config_dump = ShowConfig(config),
          .control_refusal = config::WhyMemberControlIsRefused(config),
          .memory_budget = memory.budget};
}

}  // namespace metasrv
