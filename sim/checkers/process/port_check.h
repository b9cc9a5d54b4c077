#pragma once

#include <string>

#include "net/intake.h"
#include "net/server_session.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kPortsKeepBudgets = {
    "a port keeps its budgets",
    "A port holds no more than its limits allow, and counts nothing once its connections and calls are gone.",
    "src/net/README.md"};

// Checks that backpressure limits the unread responses of `session` to `call_bytes_max` for each open call. `intake`
// belongs to the session's port.
void CheckUnreadAnswers(const net::ServerSession& session, const net::Intake& intake, std::size_t call_bytes_max,
                        Verdict& verdict);

// Checks that a port's counters of connections, calls and bytes are back at zero. Requires: the port is closed, and its
// node is destroyed.
void CheckPortReleased(const std::string& port, const net::Intake& intake, std::size_t connections, Verdict& verdict);

}  // namespace metasrv::sim
