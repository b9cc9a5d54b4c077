#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "ctl/online/top/layout.h"

namespace metasrv::ctl::top {

// Converts a response of /v1/cluster/top into tables, and omits the empty ones.
// Errors: a field is missing or has the wrong type.
[[nodiscard]] std::expected<Report, std::string> ReportOf(const nlohmann::ordered_json& top);

}  // namespace metasrv::ctl::top
