#include "server/peers/peer_connections.h"

#include <algorithm>
#include <utility>

#include "node/peers/addresses.h"

namespace metasrv::server {
namespace {

constexpr Duration kTlsAddressPause = Duration::Millis(200);

// Only a recorded node deserves a warning. Any other address is that of a removed node that has called, or one at which
// this node looks for its cluster; its start warns if that takes too long.
rpc::PeerTransportOptions WithLog(rpc::PeerTransportOptions options, Logger& log, PeerDialers::ReadTable read_table) {
  options.on_unreachable = [&log, read_table = std::move(read_table)](const Endpoint& peer, const std::string& reason) {
    const std::string line = "Raft NetworkConnection fail to connect: target=" + ToString(peer) + ": " + reason;
    const auto is_at_peer = [&peer](const auto& record) { return node::EndpointOf(record.second) == peer; };
    std::ranges::any_of(read_table(), is_at_peer) ? log.Warn(line) : log.Info(line);
  };
  return options;
}

}  // namespace

PeerConnections::PeerConnections(rpc::PeerTransportOptions options, Platform& platform, const Dialers& dialers,
                                 PeerDialers::ReadTable read_table)
    : clock_(platform.clock()),
      dialers_(dialers, read_table),
      transport_(WithLog(std::move(options), platform.log(), std::move(read_table)), dialers_.ways(), platform.loop(),
                 clock_),
      observed_(platform.Observe(transport_)),
      timer_(platform.loop()) {}

void PeerConnections::Stop() {
  timer_.Cancel();
  transport_.Stop();
}

// A connection that was made before its peer published a TLS address must not stay in plain text.
void PeerConnections::FollowTlsAddresses() {
  if (!dialers_.dials_tls_ports()) return;
  for (const Endpoint& peer : dialers_.Misdialled()) transport_.Reconnect(peer);
  timer_.Set(clock_.Now() + kTlsAddressPause, [this] { FollowTlsAddresses(); });
}

}  // namespace metasrv::server
