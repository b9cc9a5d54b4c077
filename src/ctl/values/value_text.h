#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "ctl/values/wire_fields.h"

namespace metasrv::ctl {

// A value that Databend stores under `key`, in one line (metactl.md §4.14). The key alone says what it is; of one
// that is not known there is only the size. Secrets are not shown.
[[nodiscard]] std::string StoredValueText(std::string_view key, std::string_view value);
// As that, but none unless the value is a record of Databend that can be decoded.
[[nodiscard]] std::optional<std::string> DecodedValueText(std::string_view key, std::string_view value);
// As StoredValueText, but numbers and JSON, which need no decoding, are shown as they are.
[[nodiscard]] std::string ReadableValueText(std::string_view key, std::string_view value);

// One member of `message`, as StoredType::members describes it. Errors: why it cannot be decoded.
[[nodiscard]] std::expected<std::string, std::string> MemberText(const WireFields& message, std::string_view member);

// In quotes, with escapes for what would not be seen or would end the text.
[[nodiscard]] std::string QuotedText(std::string_view text);

// "[1, 2, 255]".
[[nodiscard]] std::string ByteListText(std::string_view bytes);

}  // namespace metasrv::ctl
