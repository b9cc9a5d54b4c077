#pragma once

#include <optional>
#include <set>
#include <string>

#include "common/time.h"

namespace metasrv::server {

// The last second of a stopping node's client port, in which its answers move the clients to other nodes. Databend's
// client opens a watch where its last read was served, and does not retry it, so it must have moved before the port
// closes. `Server` begins the drain, and `MetaApi` consults it for every read.
class ClientDrain {
 public:
  static constexpr Duration kDuration = Duration::Seconds(1);

  void Begin(Instant now) { refuse_from_ = now + kDuration / 2; }
  [[nodiscard]] bool has_begun() const { return refuse_from_.has_value(); }

  // A client that still reads here after half of the drain ignores the hints, for example because it does not list the
  // leader. An error moves it to its next endpoint. Each connection gets only one, because a client behind a load
  // balancer has no other endpoint, and would use up its retries.
  [[nodiscard]] bool ShouldRefuseRead(const std::string& connection, Instant now) {
    return has_begun() && now >= *refuse_from_ && refused_.insert(connection).second;
  }

 private:
  std::optional<Instant> refuse_from_;
  std::set<std::string> refused_;
};

}  // namespace metasrv::server
