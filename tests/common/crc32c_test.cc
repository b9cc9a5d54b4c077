#include "common/crc32c.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "common/prng.h"

namespace metasrv::test {
namespace {

// A reference implementation that follows the definition of CRC-32C bit by bit.
std::uint32_t ModelCrc32c(std::string_view bytes) {
  std::uint32_t crc = UINT32_MAX;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82f63b78 : 0);
  }
  return ~crc;
}

TEST(Crc32c, HasTheStandardCheckValue) { EXPECT_EQ(Crc32c("123456789"), 0xe3069283); }

TEST(Crc32c, MatchesItsDefinitionForAnyLengthAndAnySplit) {
  Prng random(1);
  std::string noise(50'000, '\0');
  for (char& byte : noise) byte = static_cast<char>(random.Next());
  for (int i = 0; i < 200; ++i) {
    const std::string_view bytes = std::string_view(noise).substr(random.Below(noise.size()));
    const std::size_t split = random.Between(0, bytes.size());
    EXPECT_EQ(Crc32c(bytes.substr(split), Crc32c(bytes.substr(0, split))), ModelCrc32c(bytes)) << bytes.size();
  }
}

}  // namespace
}  // namespace metasrv::test
