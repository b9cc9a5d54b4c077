#pragma once

#include <string>
#include <string_view>
#include <vector>

// Formats Databend's table schemas as text.
namespace metasrv::ctl {

struct Column {
  std::string name;
  std::string definition;  // such as "Decimal(10, 2) NULL DEFAULT 0"; an unknown type is "<N bytes>"
};

[[nodiscard]] std::vector<Column> ColumnsOf(std::string_view schema);
// Returns a text such as "(id Int32, name String NULL)".
[[nodiscard]] std::string ColumnsText(std::string_view schema);

}  // namespace metasrv::ctl
