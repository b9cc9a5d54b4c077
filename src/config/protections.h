#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace metasrv::config {

// Refuses a protection that is configured only in part, because the operator would take it for the whole. Requires:
// ResolveRaftHost has run. Errors: one line for each fault, with the setting that completes it and the one that waives
// it.
[[nodiscard]] std::expected<void, std::string> CheckProtections(const Config& config);

}  // namespace metasrv::config
