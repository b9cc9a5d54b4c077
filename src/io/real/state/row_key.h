#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::io {

// Rows of one generation live under its number (be64).
using Generation = std::uint64_t;
inline constexpr Generation kFirstGeneration = 1;

// Reserved for rows about the whole store.
inline constexpr Generation kNoGeneration = 0;
// The prefix of the generation that clients read. Absent: kFirstGeneration.
inline constexpr std::string_view kCurrentRow = "current";
// The prefix of the generation of an unfinished install, followed by its mark.
inline constexpr std::string_view kStagedRow = "staged";

// The prefix of the generation's rows; that of the next one is the first key behind them.
[[nodiscard]] inline std::string GenerationPrefix(Generation generation) {
  std::string prefix;
  for (int shift = 56; shift >= 0; shift -= 8) prefix.push_back(static_cast<char>(generation >> shift));
  return prefix;
}

// The generation whose prefix `bytes` begin with; none when they are too short.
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

}  // namespace metasrv::io
