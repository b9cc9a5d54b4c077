#include "server/peers/peers.h"

#include <utility>

namespace metasrv::server {
namespace {

constexpr Duration kTlsAddressPause = Duration::Millis(200);

rpc::PeerTransportOptions WithLog(rpc::PeerTransportOptions options, Logger& log) {
  options.on_unreachable = [&log](const Endpoint& peer, const std::string& reason) {
    log.Warn("Raft NetworkConnection fail to connect: target=" + ToString(peer) + ": " + reason);
  };
  return options;
}

}  // namespace

Peers::Peers(rpc::PeerTransportOptions options, Platform& platform, const Dialers& dialers,
             PeerDialers::ReadTable read_table)
    : clock_(platform.clock()),
      dialers_(dialers, std::move(read_table)),
      transport_(WithLog(std::move(options), platform.log()), dialers_.ways(), platform.loop(), clock_),
      observed_(platform.Observe(transport_)),
      timer_(platform.loop()) {}

void Peers::Stop() {
  timer_.Cancel();
  transport_.Stop();
}

// A connection that was made before its peer published a TLS address must not stay in plain text.
void Peers::FollowTlsAddresses() {
  if (!dialers_.dials_tls_ports()) return;
  for (const Endpoint& peer : dialers_.Misdialled()) transport_.Reconnect(peer);
  timer_.Set(clock_.Now() + kTlsAddressPause, [this] { FollowTlsAddresses(); });
}

}  // namespace metasrv::server
