#include "common/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <cstddef>

namespace metasrv {

// ISA-L takes the length as an int, and does not write to the buffer.
std::uint32_t Crc32c(std::string_view bytes, std::uint32_t crc) {
  constexpr std::size_t kPartBytesMax = std::size_t{1} << 30U;
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.size(), kPartBytesMax);
    crc = ~crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data())), static_cast<int>(size), ~crc);
    bytes.remove_prefix(size);
  }
  return crc;
}

}  // namespace metasrv
