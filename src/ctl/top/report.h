#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "ctl/top/layout.h"

namespace metasrv::ctl::top {

// The tables of an answer of /v1/cluster/top, without the empty ones. Errors: a field is missing or has another type.
[[nodiscard]] std::expected<Report, std::string> ReportOf(const nlohmann::ordered_json& top);

}  // namespace metasrv::ctl::top
