#include "ctl/online/top/layout.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <span>
#include <string_view>

namespace metasrv::ctl::top {
namespace {

using Rows = std::span<const std::vector<std::string>>;

constexpr std::string_view kGap = "  ";
constexpr std::string_view kEllipsis = "..";
constexpr std::size_t kTextWidthMin = 8;

bool BeginsCharacter(char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U; }

std::size_t WidthOf(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, BeginsCharacter));
}

// Returns the byte offset of the UTF-8 character with this `index`.
std::size_t OffsetOf(std::string_view text, std::size_t index) {
  std::size_t offset = 0;
  while (offset < text.size() && (!BeginsCharacter(text[offset]) || index-- > 0)) ++offset;
  return offset;
}

// Cuts out the middle and keeps both ends, because a key begins with its kind and ends with its name.
std::string Shortened(const std::string& text, std::size_t width) {
  if (WidthOf(text) <= width) return text;
  const std::size_t kept = width - kEllipsis.size();
  return text.substr(0, OffsetOf(text, kept / 2))
      .append(kEllipsis)
      .append(text, OffsetOf(text, WidthOf(text) - (kept - kept / 2)));
}

// Narrows the widest column of text until the table fits.
std::vector<std::size_t> ColumnWidths(Rows rows, const std::vector<bool>& is_number, std::size_t width_max) {
  std::vector<std::size_t> widths(is_number.size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i]));
  }
  std::size_t total = std::accumulate(widths.begin(), widths.end(), kGap.size() * (widths.size() - 1));
  for (; total > width_max; --total) {
    std::size_t* widest = nullptr;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      if (!is_number[i] && widths[i] > (widest != nullptr ? *widest : kTextWidthMin)) widest = &widths[i];
    }
    if (widest == nullptr) break;
    --*widest;
  }
  return widths;
}

void AppendTable(Rows rows, const std::vector<bool>& is_number, std::size_t width_max,
                 std::vector<std::string>& lines) {
  const std::vector<std::size_t> widths = ColumnWidths(rows, is_number, width_max);
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      const std::string cell = Shortened(row[i], widths[i]);
      const std::string padding(widths[i] - WidthOf(cell), ' ');
      line.append(i == 0 ? "" : kGap).append(is_number[i] ? padding + cell : cell + padding);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    lines.push_back(std::move(line));
  }
}

void AppendWrapped(std::string_view text, std::size_t width, std::vector<std::string>& lines) {
  while (WidthOf(text) > width) {
    const std::size_t space = text.rfind(' ', OffsetOf(text, width));
    if (space == std::string_view::npos) break;
    lines.emplace_back(text.substr(0, space));
    text.remove_prefix(space + 1);
  }
  lines.emplace_back(text);
}

// Distributes `lines` among the tables, one row at a time in turn. Each table also needs a blank line before it.
std::vector<std::size_t> RowCounts(const std::vector<Table>& tables, std::size_t lines) {
  std::vector<std::size_t> counts(tables.size(), 1);
  lines -= std::min(lines, 2 * tables.size());
  for (bool has_grown = true; has_grown;) {
    has_grown = false;
    for (std::size_t i = 0; i < tables.size() && lines > 0; ++i) {
      if (counts[i] == tables[i].rows.size()) continue;
      ++counts[i];
      --lines;
      has_grown = true;
    }
  }
  return counts;
}

}  // namespace

std::vector<std::string> LayOut(const Report& report, std::optional<ScreenSize> screen) {
  const ScreenSize size = screen.value_or(ScreenSize{SIZE_MAX, SIZE_MAX});
  std::vector<std::string> lines;
  for (const std::string& note : report.notes) AppendWrapped(note, size.columns, lines);
  const std::vector<std::size_t> counts = RowCounts(report.tables, size.lines - std::min(size.lines, lines.size()));
  for (std::size_t i = 0; i < counts.size(); ++i) {
    lines.emplace_back();
    AppendTable(Rows(report.tables[i].rows).first(counts[i]), report.tables[i].is_number, size.columns, lines);
  }
  lines.resize(std::min(lines.size(), size.lines));
  return lines;
}

}  // namespace metasrv::ctl::top
