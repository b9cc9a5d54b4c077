#pragma once

#include <spdlog/formatter.h>

#include <memory>
#include <string>
#include <string_view>

namespace metasrv::logging {

// Returns the formatter for "json", "text" or "identical" (administration.md §5.1). Its output has no line end.
[[nodiscard]] std::unique_ptr<spdlog::formatter> MakeLogFormatter(std::string_view format);

// Formats `record` as one line of visible characters. Other characters are escaped, because messages may quote text
// from callers.
[[nodiscard]] std::string FormatRecord(spdlog::formatter& formatter, const spdlog::details::log_msg& record);

}  // namespace metasrv::logging
