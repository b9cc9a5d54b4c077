#include "sim/cluster/process/server_options.h"

#include <utility>

#include "server/platform.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/archive_site.h"
#include "sim/cluster/peers/peer_network.h"

namespace metasrv::sim {
namespace {

server::access::GateOptions GateOf(const RunOptions& options, Secrecy secrecy) {
  using server::access::Login;
  server::access::GateOptions gate;
  gate.setup.admin_callers_reach_clients = options.admin_apart == 0;
  gate.own_names = {"meta"};
  gate.setup.is_admin_port_private = true;
  gate.setup.demands_secret = secrecy == Secrecy::kDemandsSecret;
  if (secrecy != Secrecy::kNone) gate.own_secret = kRaftSecret;
  if (secrecy == Secrecy::kSendsSecret) gate.accepted_secrets = {kRaftSecret};
  if (options.logins == 0) return gate;
  const auto source = static_cast<Login::Source>(options.logins - 1);
  gate.logins = {{kWriter, kPassword, false, source}, {kReader, kPassword, true, source}};
  gate.setup.has_logins = true;
  gate.setup.checks_passwords = source != Login::Source::kLenientTable;
  gate.setup.admin_login = static_cast<server::access::AdminLogin>(options.admin_login);
  if (options.token_ttl_ms != 0) gate.token_ttl_ms = options.token_ttl_ms;
  return gate;
}

}  // namespace

// The limit is low enough for connections to run out, except in runs with only ordinary events. The connections of
// peers, and of their copies, count against it too.
std::size_t ClientConnectionsMax(const RunOptions& options) {
  if (options.ordinary_events != 0) return rpc::PortOptions().connections_max;
  constexpr std::size_t kForClients = 6;
  const std::size_t copies = options.faults.IsSet("copy_every_ms") ? kCopiesMax : 0;
  const auto one_if = [](std::uint64_t option) -> std::size_t { return option != 0 ? 1 : 0; };
  const std::size_t optional_clients =
      one_if(options.watch_slow_ppm) + one_if(options.weight_export) + (options.faults.IsSet("slow_apply_ppm") ? 1 : 0);
  return kForClients + optional_clients + options.databend_clients +
         (options.peer_streams != 0 ? options.nodes - 1 + copies : 0);
}

server::GrpcPortOptions ClientPortOf(const RunOptions& options) {
  constexpr std::size_t kFewCalls = 10;
  const std::size_t bytes = options.api_memory_bytes;
  return {WithWindow({.message_bytes_max = ApiMessageBytesMax(options),
                      .streams_max = kApiStreamsMax,
                      .answers_bytes_max = options.api_answers_bytes,
                      .high_water_bytes = options.api_room_bytes,
                      .resets_max = kApiResetsMax,
                      .frames_max = kApiFramesMax},
                     options.api_window_bytes),
          bytes != 0 ? bytes : 4 * ApiMessageBytesMax(options),
          bytes != 0 ? net::PortLimits{bytes, bytes, kFewCalls} : net::PortLimits()};
}

server::ServerOptions ServerOptionsOf(const RunOptions& options, node::NodeOptions node, Secrecy secrecy,
                                      server::IfEmpty if_empty) {
  server::ServerOptions server{
      .node = std::move(node),
      .peers = {.queue_bytes_max = options.peer_queue_bytes, .calls_max = options.peer_calls_max},
      .raft_port = {WithWindow({}, options.peer_window_bytes)},
      .client_port = ClientPortOf(options),
      .client_limits = {ApiRequestLimits(options), kApiWatchesMax},
      .batch_bytes = options.api_room_bytes,
      .top_bytes = options.top_calls * server::top::Tracker::kSlotBytes,
      .gate = GateOf(options, secrecy)};
  server.stop_wait = Millis(options.stop_wait_ms);
  server.has_declared_size = options.declares_size != 0;
  server.access = Describe(server.gate.setup, {});
  server.node.site.archive_url = "sim://bucket";
  if (options.archive != 0) server.archive = {ArchiverOptionsOf(options), if_empty};
  return server;
}

}  // namespace metasrv::sim
