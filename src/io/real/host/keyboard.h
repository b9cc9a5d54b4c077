#pragma once

#include <chrono>

namespace metasrv::io {

// Waits for `pause`, or until the user presses `q` on the terminal of standard input. Returns whether `q` was pressed.
// The terminal's modes are restored afterwards, even if a signal ends the program meanwhile.
[[nodiscard]] bool AwaitQuitKey(std::chrono::milliseconds pause);

}  // namespace metasrv::io
