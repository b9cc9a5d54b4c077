#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace metasrv::sm {

// What identifies a record's row in the expiry index.
struct RecordHead {
  std::uint64_t seq = 0;
  std::optional<std::uint64_t> expiry_ms;

  friend bool operator==(const RecordHead&, const RecordHead&) = default;
};

// Of a serialized meta.SeqV; skips the value, which may be long.
[[nodiscard]] RecordHead ParseRecordHead(std::string_view record);

}  // namespace metasrv::sm
