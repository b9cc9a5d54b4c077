#include "net/keepalive.h"

namespace metasrv::net {

bool Keepalive::Tick(Http2& connection) {
  silent_ticks_ = connection.received_bytes() == received_bytes_ ? silent_ticks_ + 1 : 0;
  received_bytes_ = connection.received_bytes();
  if (silent_ticks_ >= kSilentTicksMax) return false;
  connection.SendKeepalivePing();
  return true;
}

}  // namespace metasrv::net
