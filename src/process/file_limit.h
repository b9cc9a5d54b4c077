#pragma once

#include <cstddef>
#include <optional>

#include "server/platform.h"

// Divides the file descriptors of the process between the stores and the listening ports.
namespace metasrv {

// Raises the limit of open files as far as the system allows, and returns it. Idempotent.
std::size_t RaiseFileLimit();

// Returns how many files the state store may keep open, or nullopt for no limit. The ports leave these descriptors
// free.
[[nodiscard]] std::optional<int> FilesForState();

// Returns the number of connections in the whole process at which `port` stops accepting more. The ports for peers and
// operators may exceed `clients_max` a little.
[[nodiscard]] std::size_t ConnectionsMax(server::PortName port, std::size_t clients_max);

}  // namespace metasrv
