#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace metasrv::ctl::top {

struct Table {
  // Cells are printable UTF-8. The first row has the titles.
  std::vector<std::vector<std::string>> rows;
  std::vector<bool> is_number;  // for each column; numbers are right-aligned and never shortened
};

struct Report {
  std::vector<std::string> notes;
  std::vector<Table> tables;
};

struct ScreenSize {
  std::size_t columns = 0;
  std::size_t lines = 0;
};

// Returns the lines of `report`. To fit into `screen`, it drops the last rows of tables and the middle of long texts.
[[nodiscard]] std::vector<std::string> LayOut(const Report& report, std::optional<ScreenSize> screen);

}  // namespace metasrv::ctl::top
