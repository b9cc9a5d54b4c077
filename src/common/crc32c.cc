#include "common/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>

namespace metasrv {
namespace {

constexpr std::uint32_t kPolynomial = 0x82f63b78;  // reflected
constexpr std::size_t kLanes = 8;
using Tables = std::array<std::array<std::uint32_t, 256>, kLanes>;

// tables[k][b]: the effect of byte b followed by k zero bytes.
constexpr Tables MakeTables() {
  Tables tables{};
  for (std::uint32_t b = 0; b < 256; ++b) {
    std::uint32_t crc = b;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
    tables[0][b] = crc;
  }
  for (std::size_t k = 1; k < kLanes; ++k) {
    for (std::size_t b = 0; b < 256; ++b) {
      const std::uint32_t before = tables[k - 1][b];
      tables[k][b] = (before >> 8) ^ tables[0][before & 0xff];
    }
  }
  return tables;
}

constexpr Tables kTables = MakeTables();

std::uint32_t ByteAt(std::string_view bytes, std::size_t i) { return static_cast<unsigned char>(bytes[i]); }

#if defined(__x86_64__) && defined(__GNUC__)
constexpr std::size_t kStripeBytes = 4096;

// [i]: what bit i of a checksum becomes after a stripe of zeros.
constexpr std::array<std::uint32_t, 32> kBitsAfterStripe = [] {
  std::array<std::uint32_t, 32> bits{};
  for (std::size_t i = 0; i < bits.size(); ++i) {
    std::uint32_t crc = std::uint32_t{1} << i;
    for (std::size_t at = 0; at < kStripeBytes; at += kLanes) {
      crc = kTables[7][crc & 0xff] ^ kTables[6][(crc >> 8) & 0xff] ^ kTables[5][(crc >> 16) & 0xff] ^
            kTables[4][crc >> 24];
    }
    bits[i] = crc;
  }
  return bits;
}();

std::uint64_t AfterStripe(std::uint64_t crc) {
  std::uint32_t after = 0;
  for (std::size_t i = 0; i < kBitsAfterStripe.size(); ++i) after ^= ((crc >> i) & 1) != 0 ? kBitsAfterStripe[i] : 0;
  return after;
}

std::uint64_t NativeWordAt(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, sizeof word);
  return word;
}

// The processor's own instruction: five times as fast as the tables. It takes three cycles, and one can begin in each,
// so long inputs go in three stripes at once.
__attribute__((target("sse4.2"))) std::uint32_t OfWords(std::string_view& bytes, std::uint32_t crc) {
  std::uint64_t state = crc;
  for (; bytes.size() >= 3 * kStripeBytes; bytes.remove_prefix(3 * kStripeBytes)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t at = 0; at < kStripeBytes; at += sizeof(std::uint64_t)) {
      state = __builtin_ia32_crc32di(state, NativeWordAt(bytes, at));
      second = __builtin_ia32_crc32di(second, NativeWordAt(bytes, kStripeBytes + at));
      third = __builtin_ia32_crc32di(third, NativeWordAt(bytes, 2 * kStripeBytes + at));
    }
    state = AfterStripe(AfterStripe(state) ^ second) ^ third;
  }
  for (; bytes.size() >= sizeof(std::uint64_t); bytes.remove_prefix(sizeof(std::uint64_t))) {
    state = __builtin_ia32_crc32di(state, NativeWordAt(bytes, 0));
  }
  return static_cast<std::uint32_t>(state);
}
bool HasInstruction() {
  static const bool has = __builtin_cpu_supports("sse4.2") != 0;
  return has;
}
#else
std::uint32_t OfWords(std::string_view& /*bytes*/, std::uint32_t crc) { return crc; }
bool HasInstruction() { return false; }
#endif

}  // namespace

std::uint32_t Crc32c(std::string_view bytes, std::uint32_t crc) {
  crc = ~crc;
  if (HasInstruction()) crc = OfWords(bytes, crc);
  for (; bytes.size() >= kLanes; bytes.remove_prefix(kLanes)) {
    std::uint32_t next = 0;
    for (std::size_t i = 0; i < kLanes; ++i) {
      const std::uint32_t mixed = i < 4 ? ((crc >> (8 * i)) & 0xff) : 0;
      next ^= kTables[kLanes - 1 - i][ByteAt(bytes, i) ^ mixed];
    }
    crc = next;
  }
  for (std::size_t i = 0; i < bytes.size(); ++i) crc = (crc >> 8) ^ kTables[0][(crc ^ ByteAt(bytes, i)) & 0xff];
  return ~crc;
}

}  // namespace metasrv
