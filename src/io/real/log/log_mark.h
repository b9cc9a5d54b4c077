#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::io {

// Says that a write of the log was durable, so that recovery notices the loss of the newest file. It is the name of an
// empty file: a rename changes it atomically, and it has no content that could be corrupt.
struct LogMark {
  std::uint64_t write = 0;
  std::uint64_t file_bytes = 0;  // of the file with that write

  friend auto operator<=>(const LogMark&, const LogMark&) = default;
};

[[nodiscard]] std::string NameOf(const LogMark& mark);
// None for the name of another file.
[[nodiscard]] std::optional<LogMark> ParseLogMark(std::string_view name);

}  // namespace metasrv::io
