#pragma once

#include <chrono>

namespace metasrv::ctl {

// Waits for `pause`, or until the user presses `q` on the terminal of standard input; returns whether they did. The
// terminal has its normal modes again afterwards, also when a signal ends the program meanwhile.
[[nodiscard]] bool AwaitQuitKey(std::chrono::milliseconds pause);

}  // namespace metasrv::ctl
