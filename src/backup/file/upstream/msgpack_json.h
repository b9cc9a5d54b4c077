#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::backup {

// The length of the MessagePack value at the begin of `bytes`; none when it goes on behind them.
// Errors: why it is no such value.
using ValueLength = std::expected<std::optional<std::size_t>, std::string>;
[[nodiscard]] ValueLength LengthOfValue(std::string_view bytes);

// Appends that value to `json`, which is of no use when there is none: byte strings as arrays of numbers, numbers that
// name members as text.
[[nodiscard]] ValueLength AppendAsJson(std::string_view bytes, std::string* json);

}  // namespace metasrv::backup
