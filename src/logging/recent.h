#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "io/mutex.h"
#include "logging/filter.h"

namespace metasrv::logging {

// Keeps the last records from `INFO` up in memory, for bug reports. Thread-safe.
class RecentRecords {
 public:
  // Drops every text in double quotes, because the log quotes all that comes from clients, such as keys.
  void Add(server::LogLevel level, std::string_view message);
  // Returns one line for each record, the oldest first.
  [[nodiscard]] std::vector<std::string> Lines();

 private:
  static constexpr std::size_t kLinesMax = 500;
  static constexpr std::size_t kLineBytesMax = 600;

  io::Mutex mutex_;
  std::deque<std::string> lines_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::logging
