#include "server/transport/peer_connections.h"

#include <algorithm>
#include <utility>

#include "node/peers/addresses.h"

namespace metasrv::server {
namespace {

constexpr Duration kTlsAddressPause = Duration::Millis(200);

// Adds logging of unreachable peers to `options`. Only a peer in the node table causes a warning. Any other address
// belongs to a removed node that has called, or is one at which this node looks for its cluster, and the start warns if
// that search takes too long.
rpc::PeerTransportOptions WithLog(rpc::PeerTransportOptions options, Logger& log, PeerDialers::ReadTable read_table) {
  options.on_unreachable = [&log, read_table = std::move(read_table)](const Endpoint& peer, const std::string& reason) {
    const std::string line = "Raft NetworkConnection fail to connect: target=" + ToString(peer) + ": " + reason;
    const auto is_at_peer = [&peer](const auto& record) { return node::EndpointOf(record.second) == peer; };
    if (std::ranges::any_of(read_table(), is_at_peer)) {
      log.Warn(line);
    } else {
      log.Info(line);
    }
  };
  return options;
}

}  // namespace

PeerConnections::PeerConnections(rpc::PeerTransportOptions options, Platform& platform, const Dialers& dialers,
                                 PeerDialers::ReadTable read_table)
    : clock_(platform.clock()),
      dialers_(dialers, read_table),
      transport_(WithLog(std::move(options), platform.log(), std::move(read_table)), dialers_.routing_dialers(),
                 platform.loop(), clock_),
      observed_(platform.Observe(transport_)),
      timer_(platform.loop()) {}

void PeerConnections::Stop() {
  timer_.Cancel();
  transport_.Stop();
}

// Periodically reconnects to the peers whose address has changed, so that a connection that was made before its peer
// published a TLS address does not stay in plaintext.
void PeerConnections::FollowTlsAddresses() {
  if (!dialers_.dials_tls_ports()) return;
  for (const Endpoint& peer : dialers_.Misdialled()) transport_.Reconnect(peer);
  timer_.Set(clock_.Now() + kTlsAddressPause, [this] { FollowTlsAddresses(); });
}

}  // namespace metasrv::server
