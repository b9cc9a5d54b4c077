#pragma once

#include <spdlog/formatter.h>

#include <memory>
#include <string>
#include <string_view>

namespace metasrv::server {

// For "json", "text" or "identical" (administration.md §5.1), without a line end.
[[nodiscard]] std::unique_ptr<spdlog::formatter> MakeLogFormatter(std::string_view format);

// Messages quote callers, so each record becomes one line of visible characters.
[[nodiscard]] std::string FormatRecord(spdlog::formatter& formatter, const spdlog::details::log_msg& record);

}  // namespace metasrv::server
