#pragma once

#include <cstdint>

namespace metasrv::io {

enum class Signal : std::uint8_t {
  kTerminate,  // SIGTERM or SIGINT
  kHangUp,     // SIGHUP
};

// Blocks these signals, so that only AwaitSignal receives them. Requires: no other thread exists yet.
void BlockSignals();
[[nodiscard]] Signal AwaitSignal();

// Makes SIGALRM end the process after `seconds`, whatever blocks its threads.
void KillProcessAfter(unsigned seconds);

}  // namespace metasrv::io
