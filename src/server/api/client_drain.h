#pragma once

#include <optional>
#include <set>
#include <string>

#include "common/time.h"

namespace metasrv::server {

// Moves clients to other nodes during the last second before a stopping node closes its client port. Databend's client
// opens a watch on the node that served its last read, and does not retry the watch, so it must have moved before the
// port closes. `Server` begins the drain, and `MetaApi` consults it for every read.
class ClientDrain {
 public:
  static constexpr Duration kDuration = Duration::Seconds(1);

  void Begin(Instant now) { refuse_from_ = now + kDuration / 2; }
  [[nodiscard]] bool has_begun() const { return refuse_from_.has_value(); }

  // A client that still reads here after half of the drain is ignoring the leader hints, for example because the leader
  // is not among its endpoints. An error makes it try its next endpoint. Each connection gets only one error, because a
  // client behind a load balancer has no other endpoint and would use up its retries.
  [[nodiscard]] bool ShouldRefuseRead(const std::string& connection, Instant now) {
    return has_begun() && now >= *refuse_from_ && refused_.insert(connection).second;
  }

 private:
  std::optional<Instant> refuse_from_;
  std::set<std::string> refused_;
};

}  // namespace metasrv::server
