#include "net/keepalive.h"

namespace metasrv::net {

bool Keepalive::Tick(Http2& connection) {
  silent_ticks_ = connection.received_bytes() == received_bytes_ ? silent_ticks_ + 1 : 0;
  received_bytes_ = connection.received_bytes();
  const bool lacks_pings = connection.has_received_frame() && !connection.has_keepalive();
  if (silent_ticks_ >= (lacks_pings ? kSilentTicksMaxWithoutPings : kSilentTicksMax)) return false;
  connection.SendKeepalivePing();
  return true;
}

}  // namespace metasrv::net
