#pragma once

#include <expected>
#include <string>

namespace metasrv::io {

// Sends READY=1 to the socket that NOTIFY_SOCKET names, as sd_notify(3) does. Does nothing if that variable is not set.
// The protocol is implemented here because the static programs cannot link libsystemd.
[[nodiscard]] std::expected<void, std::string> NotifyReady();

}  // namespace metasrv::io
