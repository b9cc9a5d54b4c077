#include "server/api/origin.h"

#include <string>

namespace metasrv::server {

pb::Origin OriginOf(const access::Gate& gate, const net::ServerCall& call) {
  pb::Origin origin;
  origin.set_login(gate.admitted_user());
  origin.set_address(call.peer());
  if (const auto id = call.head().Find(kQueryIdHeader))
    origin.set_query_id(std::string(id->substr(0, kQueryIdBytesMax)));
  return origin;
}

}  // namespace metasrv::server
