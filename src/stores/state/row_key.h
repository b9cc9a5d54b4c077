#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::stores {

// Numbers the complete copies of the state; each snapshot install creates a new one. Every row key begins with its
// generation, as 8 big-endian bytes.
using Generation = std::uint64_t;
inline constexpr Generation kFirstGeneration = 1;

// Reserved for rows about the whole store.
inline constexpr Generation kNoGeneration = 0;
// The row that holds the prefix of the generation that clients read. If it is absent, that is kFirstGeneration.
inline constexpr std::string_view kCurrentRow = "current";
// The row that holds the generation prefix of an unfinished snapshot install, followed by its position mark.
inline constexpr std::string_view kStagedRow = "staged";

// Returns the key prefix of the generation's rows. The next generation's prefix is their exclusive upper bound.
[[nodiscard]] inline std::string GenerationPrefix(Generation generation) {
  std::string prefix;
  for (int shift = 56; shift >= 0; shift -= 8) prefix.push_back(static_cast<char>(generation >> shift));
  return prefix;
}

// Parses the generation prefix at the start of `bytes`. Returns nullopt if `bytes` is too short.
[[nodiscard]] inline std::optional<Generation> ParseGeneration(std::string_view bytes) {
  if (bytes.size() < sizeof(Generation)) return std::nullopt;
  Generation generation = 0;
  for (const char byte : bytes.substr(0, sizeof(Generation))) {
    generation = generation << 8U | static_cast<unsigned char>(byte);
  }
  return generation;
}

// The key of a row in RocksDB.
[[nodiscard]] inline std::string RowKey(Generation generation, std::string_view key) {
  return GenerationPrefix(generation).append(key);
}

// The generation and the first byte of a key in RocksDB. The state machine names its tables by that byte, and they
// change at very different rates: compaction keeps them in separate files.
[[nodiscard]] inline std::string_view KeyspaceOf(std::string_view row_key) {
  return row_key.substr(0, sizeof(Generation) + 1);
}

}  // namespace metasrv::stores
