#pragma once

#include <cstdint>
#include <string>

namespace metasrv::ctl {

// "YYYY-MM-DDThh:mm:ss.mmm" of milliseconds since 1970, UTC.
[[nodiscard]] std::string UtcText(std::uint64_t millis);

}  // namespace metasrv::ctl
