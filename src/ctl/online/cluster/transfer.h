#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "admin.pb.h"
#include "ctl/offline/backup_commands/commands.h"
#include "io/real/http/http_client.h"

namespace metasrv::ctl {

// With this parameter a follower relays a request that upstream's routes take only at the leader.
inline constexpr const char* kForwardParameter = "forward=true";

// Asks the node at `admin_address` for a leadership transfer, and returns its answer.
[[nodiscard]] std::expected<io::HttpResponse, std::string> RequestTransfer(const std::string& admin_address,
                                                                           std::optional<std::uint64_t> to,
                                                                           bool relays);
// Returns when the successor that `answer` names leads. Errors: a refusal, or leadership has not moved to the successor
// within half a minute.
[[nodiscard]] std::expected<pb::Transfer, std::string> AwaitTransfer(const std::string& admin_address,
                                                                     const io::HttpResponse& answer,
                                                                     const Backends& backends,
                                                                     const Terminal& terminal);

}  // namespace metasrv::ctl
