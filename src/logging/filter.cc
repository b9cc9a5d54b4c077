#include "logging/filter.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "config/rules.h"

namespace metasrv::logging {
namespace {

constexpr std::array<const char*, 6> kNames{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF"};

}  // namespace

const char* ToString(server::LogLevel level) { return kNames[static_cast<std::size_t>(level)]; }

LogFilter::LogFilter(std::string_view expression) {
  for (const std::string& item : config::SplitList(std::string(expression))) {
    const std::size_t equals = item.find('=');
    const bool has_prefix = equals != std::string::npos;
    std::string name = has_prefix ? config::Trimmed(item.substr(equals + 1)) : item;
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    if (const auto* found = std::ranges::find(kNames, name); found != kNames.end()) {
      levels_[has_prefix ? config::Trimmed(item.substr(0, equals)) : ""] =
          static_cast<server::LogLevel>(found - kNames.begin());
    } else {
      bad_items_.push_back(item);
    }
  }
}

server::LogLevel LogFilter::LevelOf(std::string_view source) const {
  // The prefixes of one text are sorted by length, and the empty one always fits.
  const auto fits = [source](const auto& item) { return source.starts_with(item.first); };
  return std::find_if(levels_.rbegin(), levels_.rend(), fits)->second;
}

}  // namespace metasrv::logging
