#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/logger.h"

namespace metasrv::logging {

// "INFO", "WARN" ... as log lines show them.
[[nodiscard]] const char* ToString(server::LogLevel level);

// Which records a sink takes: the expression of config-and-cli.md §2.2.1, such as `Warn,databend_=Info,openraft=Info`.
class LogFilter {
 public:
  // Items that cannot be read are left out and listed in bad_items(), so that a slip never silences the log.
  explicit LogFilter(std::string_view expression);

  // The least severe level that records of `source` are taken at: that of the longest prefix that fits.
  [[nodiscard]] server::LogLevel LevelOf(std::string_view source) const;
  [[nodiscard]] const std::vector<std::string>& bad_items() const { return bad_items_; }

 private:
  std::map<std::string, server::LogLevel> levels_{{"", server::LogLevel::kInfo}};  // by prefix
  std::vector<std::string> bad_items_;
};

}  // namespace metasrv::logging
