#pragma once

#include <cstdint>

#include "common/time.h"
#include "node/client_api.h"
#include "server/api/observer.h"
#include "server/logger.h"
#include "server/top_service/summary.h"

namespace metasrv::server {

inline constexpr Duration kSlowCall = Duration::Seconds(1);

// Lines about single requests (administration.md §5.2). Writes are logged at the level Debug only. The default level
// has only slow calls, and of those one each second. Lives on the node's loop.
class RequestLog {
 public:
  // `log` outlives this.
  explicit RequestLog(Logger& log) : log_(log) {}

  void Write(const pb::Command& command);
  void WriteResult(const node::Outcome& result);
  // The next line counts a call that gets none.
  void SlowCall(CallKind kind, Instant now, const top::SlowCall& call);

 private:
  Logger& log_;
  Instant quiet_until_;
  std::uint64_t suppressed_ = 0;
};

}  // namespace metasrv::server
