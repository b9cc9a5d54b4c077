#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace metasrv::io {

// Rows of one generation live under its number (be64). Generation 0 is reserved for rows about the whole store.
using Generation = std::uint64_t;
inline constexpr Generation kFirstGeneration = 1;

// The prefix of the generation's rows; that of the next one is the first key behind them.
[[nodiscard]] inline std::string GenerationPrefix(Generation generation) {
  std::string prefix;
  for (int shift = 56; shift >= 0; shift -= 8) prefix.push_back(static_cast<char>(generation >> shift));
  return prefix;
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
