#include "common/prng.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "common/check.h"

namespace metasrv {
namespace {

constexpr std::uint64_t Mix(std::uint64_t z) {
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
  z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
  return z ^ (z >> 31);
}

constexpr std::uint64_t kGamma = 0x9e3779b97f4a7c15ULL;

std::uint64_t WordAt(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, sizeof word);
  return std::endian::native == std::endian::big ? std::byteswap(word) : word;
}

// Finishes a hash that has taken the length, and the whole words before `bytes`.
std::uint64_t HashRest(std::uint64_t hash, std::string_view bytes) {
  std::size_t i = 0;
  for (; i + 8 <= bytes.size(); i += 8) hash = MixHash(hash, WordAt(bytes, i));
  std::uint64_t tail = 0;
  for (std::size_t b = 0; i + b < bytes.size(); ++b) {
    tail |= std::uint64_t{static_cast<unsigned char>(bytes[i + b])} << (8 * b);
  }
  return MixHash(hash, tail);
}

}  // namespace

Prng Prng::Fork(std::string_view name) const { return Prng(Hash64(name, state_)); }

std::uint64_t Prng::Next() {
  state_ += kGamma;
  return Mix(state_);
}

std::uint64_t Prng::Below(std::uint64_t bound) {
  CHECK_GT(bound, 0U);
  // Multiply-shift keeps the bias below 2^-32 for every bound that the project uses.
  return static_cast<std::uint64_t>((static_cast<unsigned __int128>(Next()) * bound) >> 64);
}

std::uint64_t Prng::Between(std::uint64_t low, std::uint64_t high) {
  CHECK_LE(low, high);
  return low + Below(high - low + 1);
}

bool Prng::Chance(std::uint32_t parts_per_million) { return Below(1'000'000) < parts_per_million; }

std::uint64_t MixHash(std::uint64_t hash, std::uint64_t value) { return Mix((hash ^ value) + kGamma); }

std::uint64_t Hash64(std::string_view bytes, std::uint64_t seed) {
  return HashRest(MixHash(seed, bytes.size()), bytes);
}

std::array<std::uint64_t, kHashLanes> Hash64Lanes(const std::array<HashInput, kHashLanes>& inputs) {
  std::array<std::uint64_t, kHashLanes> hashes{};
  std::size_t shortest = SIZE_MAX;
  for (std::size_t lane = 0; lane < kHashLanes; ++lane) {
    hashes[lane] = MixHash(inputs[lane].seed, inputs[lane].bytes.size());
    shortest = std::min(shortest, inputs[lane].bytes.size());
  }
  std::size_t done = 0;
  for (; done + 8 <= shortest; done += 8) {
#pragma GCC unroll 4
    for (std::size_t lane = 0; lane < kHashLanes; ++lane) {
      hashes[lane] = MixHash(hashes[lane], WordAt(inputs[lane].bytes, done));
    }
  }
  for (std::size_t lane = 0; lane < kHashLanes; ++lane) {
    hashes[lane] = HashRest(hashes[lane], inputs[lane].bytes.substr(done));
  }
  return hashes;
}

}  // namespace metasrv
