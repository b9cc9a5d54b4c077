#include "ctl/terminal/time_text.h"

#include <absl/strings/str_format.h>
#include <absl/time/civil_time.h>

namespace metasrv::ctl {

std::string UtcText(std::uint64_t millis) {
  const absl::CivilSecond time = absl::CivilSecond(1970) + static_cast<std::int64_t>(millis / 1000);
  return absl::StrFormat("%s.%03d", absl::FormatCivilTime(time), millis % 1000);
}

// As many digits as it takes, without trailing zeros.
std::string DurationText(std::uint64_t millis) {
  if (millis == 0) return "0ns";
  if (millis < 1000) return std::to_string(millis) + "ms";
  std::string text = std::to_string(millis / 1000);
  if (std::string rest = std::to_string(1000 + millis % 1000).substr(1); rest != "000") {
    rest.erase(rest.find_last_not_of('0') + 1);
    text += "." + rest;
  }
  return text + "s";
}

}  // namespace metasrv::ctl
