#pragma once

#include <cstddef>
#include <optional>

#include "server/platform.h"

// Divides the file descriptors of the process between the stores and the listening ports.
namespace metasrv {

// Returns how many files the state store may keep open, or nullopt for no limit. The ports leave these descriptors
// free.
[[nodiscard]] std::optional<int> FilesForState();

// Returns the limits of `port`, which count the connections of the whole process. The ports for peers and operators may
// exceed `clients_max` a little.
[[nodiscard]] rpc::PortOptions ConnectionLimits(server::PortName port, std::size_t clients_max);

}  // namespace metasrv
