#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace metasrv::ctl::top {

struct Table {
  // Cells are printable UTF-8. The first row has the titles.
  std::vector<std::vector<std::string>> rows;
  std::vector<bool> is_number;  // by column: aligned right, and never shortened
};

struct Report {
  std::vector<std::string> notes;
  std::vector<Table> tables;
};

struct ScreenSize {
  std::size_t columns = 0;
  std::size_t lines = 0;
};

// The lines of `report`. To fit into `screen`, tables lose their last rows, and long texts their middle.
[[nodiscard]] std::vector<std::string> LayOut(const Report& report, std::optional<ScreenSize> screen);

}  // namespace metasrv::ctl::top
