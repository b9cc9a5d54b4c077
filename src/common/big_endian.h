#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"

// Encodes 64-bit numbers big-endian, so that keys that contain them sort in numeric order.
namespace metasrv {

inline void AppendBigEndian(std::string& row, std::uint64_t number) {
  if constexpr (std::endian::native == std::endian::little) number = std::byteswap(number);
  row.append(reinterpret_cast<const char*>(&number), sizeof(number));
}

[[nodiscard]] inline std::uint64_t BigEndianAt(std::string_view row, std::size_t offset) {
  CHECK_LE(offset + sizeof(std::uint64_t), row.size());
  std::uint64_t number = 0;
  for (const char byte : row.substr(offset, sizeof(number))) number = (number << 8) | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace metasrv
