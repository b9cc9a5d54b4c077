#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "ctl/values/wire_fields.h"

namespace metasrv::ctl {

// Values as Databend stores them (metactl.md §4.14): protobuf messages, bare or behind a head that says
// whether they are compressed. Each says which reader it needs.

// Errors: what is wrong with the bytes.
[[nodiscard]] std::expected<WireFields, std::string> ReadStoredValue(std::string_view bytes);
// Whether a reader of the newest version that this program knows may read it. Errors: why not.
[[nodiscard]] std::expected<void, std::string> CheckVersion(const WireFields& message);

}  // namespace metasrv::ctl
