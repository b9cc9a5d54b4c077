#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "admin.pb.h"
#include "ctl/offline/backup_commands/commands.h"

namespace metasrv::ctl {

// With this parameter a follower relays a request that upstream's routes take only at the leader.
inline constexpr const char* kForwardParameter = "forward=true";

// Transfers leadership through the node at `admin_address`, and returns when the successor leads.
// Errors: a refusal, or leadership has not moved to the successor within half a minute.
[[nodiscard]] std::expected<pb::Transfer, std::string> TransferLeadership(const std::string& admin_address,
                                                                          std::optional<std::uint64_t> to, bool relays,
                                                                          const Backends& backends,
                                                                          const Terminal& terminal);

}  // namespace metasrv::ctl
