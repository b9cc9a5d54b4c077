#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::backup {

// The length of the MessagePack value at the start of `bytes`, or nullopt if the value extends past `bytes`.
// Errors: why the bytes are not a supported value.
using ValueLength = std::expected<std::optional<std::size_t>, std::string>;
[[nodiscard]] ValueLength LengthOfValue(std::string_view bytes);

// Converts the MessagePack value at the start of `bytes`, appends it to `json`, and returns its length. Byte strings
// become arrays of numbers, and numeric map keys become strings. Unless a length is returned, `json` is undefined.
[[nodiscard]] ValueLength AppendAsJson(std::string_view bytes, std::string* json);

}  // namespace metasrv::backup
