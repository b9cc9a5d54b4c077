#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sm/installer.h"

namespace metasrv::node {

// The wire format of pb::StateRows without its generated class, which allocates five times for each row.

void AppendRow(std::string_view key, std::string_view value, std::string& serialized);

// The rows point into `serialized`, which the batch owns. None when the bytes are not a StateRows.
[[nodiscard]] std::optional<sm::RowBatch> ParseRows(std::string serialized);

}  // namespace metasrv::node
