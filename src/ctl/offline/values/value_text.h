#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/values/wire_fields.h"

namespace metasrv::ctl {

// Formats a value that Databend stores under `key` on one line (metactl.md §6.8). The key determines the value's type;
// for an unknown key, only the size is shown. Secrets are masked.
[[nodiscard]] std::string StoredValueText(std::string_view key, std::string_view value);
// Like StoredValueText, but returns nullopt unless the value is a Databend record that can be decoded.
[[nodiscard]] std::optional<std::string> DecodedValueText(std::string_view key, std::string_view value);
// Like StoredValueText, but shows the value of an unknown key unchanged if it is printable, such as a number or JSON.
[[nodiscard]] std::string ReadableValueText(std::string_view key, std::string_view value);

// Formats one field of `message`. `member` has the syntax of StoredType::members. Errors: why it cannot be decoded.
[[nodiscard]] std::expected<std::string, std::string> MemberText(const WireFields& message, std::string_view member);
// Returns the numbers of the protobuf fields that MemberText reads.
[[nodiscard]] std::vector<int> FieldsOfMember(std::string_view member);
// Returns what is shown instead of a value that cannot be decoded.
[[nodiscard]] std::string DecodeErrorText(std::string_view key, const std::string& reason);

// Returns `text` in double quotes, with escapes for quotes, backslashes and control characters.
[[nodiscard]] std::string QuotedText(std::string_view text);

// Returns a text such as "[1, 2, 255]".
[[nodiscard]] std::string ByteListText(std::string_view bytes);

}  // namespace metasrv::ctl
