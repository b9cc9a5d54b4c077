#pragma once

#include <expected>
#include <string>

namespace metasrv {

// Sends READY=1 to the socket of NOTIFY_SOCKET, as sd_notify(3) does; without that variable, nothing. The static
// programs cannot link libsystemd.
[[nodiscard]] std::expected<void, std::string> NotifyReady();

}  // namespace metasrv
