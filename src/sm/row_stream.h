#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sm/installer.h"

namespace metasrv::sm {

// Snapshots and binary backups carry rows as a serialized pb::StateRows. These functions write and read it without the
// generated class, which allocates five times for each row.

void AppendRow(std::string_view key, std::string_view value, std::string& serialized);

// Returns nullopt if the bytes are not a valid StateRows. The rows point into `serialized`, which the batch owns.
[[nodiscard]] std::optional<RowBatch> ParseRows(std::string serialized);

}  // namespace metasrv::sm
