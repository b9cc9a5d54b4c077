#include "ctl/offline/terminal/time_text.h"

#include <absl/strings/str_format.h>
#include <absl/time/civil_time.h>

namespace metasrv::ctl {

std::string UtcText(std::uint64_t millis) {
  const absl::CivilSecond time = absl::CivilSecond(1970) + static_cast<std::int64_t>(millis / 1000);
  return absl::StrFormat("%s.%03d", absl::FormatCivilTime(time), millis % 1000);
}

}  // namespace metasrv::ctl
