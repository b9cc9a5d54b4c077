#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

// Formats Databend's table schemas as text.
namespace metasrv::ctl {

struct Column {
  std::string name;
  std::string definition;  // such as "Decimal(10, 2) NULL DEFAULT 0"; an unknown type is "<N bytes>"
  std::string bytes;       // the column's whole message
};

// Errors: why the bytes are not a schema.
[[nodiscard]] std::expected<std::vector<Column>, std::string> ColumnsOf(std::string_view schema);
// Returns a text such as "(id Int32, name String NULL)".
[[nodiscard]] std::string ColumnsText(const std::vector<Column>& columns);

}  // namespace metasrv::ctl
