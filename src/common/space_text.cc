#include "common/space_text.h"

#include <array>

namespace metasrv {

std::string DescribeBytes(std::uint64_t bytes) {
  constexpr std::array kUnits = {" bytes", " KiB", " MiB", " GiB", " TiB"};
  // A size below 10 of the next unit keeps its unit unless it converts exactly, because rounding could drop half of it.
  const auto fits_next_unit = [&bytes] {
    return bytes >= std::uint64_t{10} * 1024 || (bytes > 0 && bytes % 1024 == 0);
  };
  std::size_t unit = 0;
  for (; unit + 1 < kUnits.size() && fits_next_unit(); ++unit) bytes /= 1024;
  return std::to_string(bytes) + kUnits[unit];
}

std::string DescribeFullDisk(const std::string& path, std::optional<std::uint64_t> free, std::uint64_t needed) {
  // A write can fail on an exhausted quota although the disk has free space.
  const bool has_free_space = free && *free >= needed;
  return "the disk of '" + path + "' has " + (free ? DescribeBytes(*free) : "too little") + " free" +
         (has_free_space ? ", but no more may be written" : ", and at least " + DescribeBytes(needed) + " are needed") +
         ": remove other files from it, enlarge it, or raise the quota";
}

}  // namespace metasrv
