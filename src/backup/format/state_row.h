#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "backup/format/record.h"
#include "json/parse_error.h"
#include "sm/installer.h"

// Converts the records and expiry entries of a backup to and from the rows of a state (sm/layout.h). `old_expiries` is
// the value of sm::kOldExpiriesRow.
namespace metasrv::backup {

[[nodiscard]] sm::Row RowOf(const KvLine& line);
// Both spellings of an expiry entry give the row that the state machine writes, so that equal states have one hash.
// Raises `old_expiries` if the entry has the old spelling.
[[nodiscard]] sm::Row RowOf(ExpireLine line, std::uint64_t& old_expiries);

// Makes `out` the KvLine or ExpireLine of a row, and reuses its memory. Errors: the row is malformed, or it has a table
// or a field that this release does not know.
[[nodiscard]] std::expected<void, json::ParseError> ReadRow(std::string_view key, std::string_view value,
                                                            std::uint64_t old_expiries, Record& out);

}  // namespace metasrv::backup
