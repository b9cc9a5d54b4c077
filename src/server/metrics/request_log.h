#pragma once

#include "common/time.h"
#include "node/client_api.h"
#include "server/api/observer.h"
#include "server/top/summary.h"

namespace metasrv::server {

// Lines about single requests (administration.md §5.2). Records of writes are made at the level Debug only; at the
// default level nothing but requests that took long is told, and of those one each second.

void LogWrite(const pb::Command& command);
void LogWriteResult(const node::Outcome& result);

inline constexpr Duration kSlowCall = Duration::Seconds(1);

// Returns whether it wrote a line. If not, the next line counts this call.
bool LogSlowCall(CallKind kind, const top::SlowCall& call);

}  // namespace metasrv::server
