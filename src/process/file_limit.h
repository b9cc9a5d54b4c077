#pragma once

#include <cstddef>
#include <optional>

#include "server/platform.h"

// How the stores and the ports share the file descriptors of the process.
namespace metasrv {

// Raises the limit of open files as far as the system allows, and returns it. Idempotent.
std::size_t RaiseFileLimit();

// How many descriptors the state may keep open; the ports leave them free. None: no limit.
[[nodiscard]] std::optional<int> FilesForState();

// With so many connections in the process `port` takes no more. Peers and operators may exceed `clients_max` a little.
[[nodiscard]] std::size_t ConnectionsMax(server::PortName port, std::size_t clients_max);

}  // namespace metasrv
