#include "sim/checkers/process/port_check.h"

#include <array>
#include <utility>

namespace metasrv::sim {

void CheckUnreadAnswers(const net::ServerSession& session, const net::Intake& intake, std::size_t call_bytes_max,
                        Verdict& verdict) {
  const std::size_t calls = session.idle() ? 0 : intake.calls();
  const std::size_t bytes = session.unread_bytes() + (calls == 0 ? session.expected_bytes() : 0);
  if (bytes <= calls * call_bytes_max) return;
  verdict.Broken(kPortsKeepBudgets, "a connection counts " + std::to_string(bytes) + " bytes of answers for at most " +
                                        std::to_string(calls) + " calls");
}

void CheckPortReleased(const std::string& port, const net::Intake& intake, std::size_t connections, Verdict& verdict) {
  const std::array<std::pair<const char*, std::size_t>, 5> counts = {{
      {"connections", connections},
      {"calls", intake.calls()},
      {"bytes of arriving requests", intake.bytes()},
      {"bytes of decoded requests", intake.decoded_bytes()},
      {"bytes of unread answers", intake.backlog().bytes()},
  }};
  for (const auto& [what, count] : counts) {
    if (count > 0)
      verdict.Broken(kPortsKeepBudgets, port + " is closed, and counts " + std::to_string(count) + " " + what);
  }
}

}  // namespace metasrv::sim
