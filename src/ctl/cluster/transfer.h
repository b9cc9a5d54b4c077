#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "ctl/backup/commands.h"

namespace metasrv::ctl {

// Waits until the node at `admin_address` knows another leader than `former`, and returns that leader.
// Errors: the node does not answer, or leadership has not moved within half a minute.
[[nodiscard]] std::expected<std::uint64_t, std::string> AwaitNewLeader(const std::string& admin_address,
                                                                       std::uint64_t former, const Backends& backends,
                                                                       const Terminal& terminal);

}  // namespace metasrv::ctl
