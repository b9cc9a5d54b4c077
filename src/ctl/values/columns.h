#pragma once

#include <string>
#include <string_view>
#include <vector>

// Databend's table schemas as text.
namespace metasrv::ctl {

struct Column {
  std::string name;
  std::string definition;  // "Decimal(10, 2) NULL DEFAULT 0"; an unknown type by its size
};

[[nodiscard]] std::vector<Column> ColumnsOf(std::string_view schema);
// "(id Int32, name String NULL)".
[[nodiscard]] std::string ColumnsText(std::string_view schema);

}  // namespace metasrv::ctl
