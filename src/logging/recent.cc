#include "logging/recent.h"

#include <absl/time/clock.h>
#include <absl/time/time.h>

#include <utility>

namespace metasrv::logging {

void RecentRecords::Add(server::LogLevel level, std::string_view message) {
  if (level < server::LogLevel::kInfo) return;
  std::string line = absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ ", absl::Now(), absl::UTCTimeZone());
  line += level == server::LogLevel::kInfo ? "INFO " : level == server::LogLevel::kWarn ? "WARN " : "ERROR ";
  bool is_quoted = false;
  for (std::size_t i = 0; i < message.size() && line.size() < kLineBytesMax; ++i) {
    if (message[i] == '"') {
      line += is_quoted ? "***\"" : "\"";
      is_quoted = !is_quoted;
    } else if (!is_quoted) {
      line += message[i];
    } else if (message[i] == '\\') {
      ++i;
    }
  }
  const io::MutexLock lock(mutex_);
  if (lines_.size() == kLinesMax) lines_.pop_front();
  lines_.push_back(std::move(line));
}

std::vector<std::string> RecentRecords::Lines() {
  const io::MutexLock lock(mutex_);
  return {lines_.begin(), lines_.end()};
}

}  // namespace metasrv::logging
