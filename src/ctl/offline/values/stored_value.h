#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "ctl/offline/values/wire_fields.h"

namespace metasrv::ctl {

// Databend stores its values as protobuf messages (metactl.md §6.8), either bare or after a header that says whether
// the message is compressed. Each message states the minimum version that its reader must have.

inline constexpr int kVersionField = 100;
inline constexpr int kMinReaderVersionField = 101;

// Removes the header, decompresses and parses a stored value. Errors: what is wrong with the bytes.
[[nodiscard]] std::expected<WireFields, std::string> ReadStoredValue(std::string_view bytes);
// Fails if the message has no version, or needs a newer reader than the newest version that this program knows.
[[nodiscard]] std::expected<void, std::string> CheckVersion(const WireFields& message);

}  // namespace metasrv::ctl
