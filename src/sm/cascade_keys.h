#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv::sm {

// A link is the record `__fd_cascade/<owner's id>/<target's key>`, by which an owner finds a target (cascade.h).
// Clients may read these keys, but only the state machine writes them.
inline constexpr std::string_view kLinkPrefix = "__fd_cascade/";

[[nodiscard]] inline bool IsReservedKey(std::string_view key) { return key.starts_with(kLinkPrefix); }

struct Link {
  std::uint64_t id = 0;
  std::string_view target;
};

// An empty `target` gives the prefix of all links of that owner.
[[nodiscard]] std::string LinkKey(std::uint64_t id, std::string_view target);

// Returns nullopt for any key that LinkKey cannot return. The result points into `key`.
[[nodiscard]] std::optional<Link> ParseLinkKey(std::string_view key);

}  // namespace metasrv::sm
