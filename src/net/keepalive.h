#pragma once

#include <cstdint>

#include "common/time.h"
#include "net/http2.h"

namespace metasrv::net {

// Detects a silent connection with HTTP/2 pings. Any received byte shows that the peer is alive.
//
// Both sides ping at a fixed rate. On a slow link a ping waits behind the data that was sent before it, so its
// acknowledgement can be arbitrarily late; the pings of the other side still arrive. Silence is counted in ticks, not
// in elapsed time, so a stall of the local event loop is not blamed on the peer.
class Keepalive {
 public:
  static constexpr Duration kInterval = Duration::Seconds(1);
  static constexpr int kSilentTicksMax = 5;

  // Sends a ping; called every kInterval. Returns false instead if the peer has been silent for too long.
  [[nodiscard]] bool Tick(Http2& connection);

 private:
  std::uint64_t received_bytes_ = 0;  // the connection's byte count at the previous tick
  int silent_ticks_ = 0;
};

}  // namespace metasrv::net
