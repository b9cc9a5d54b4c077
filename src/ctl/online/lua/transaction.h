#pragma once

#include <expected>
#include <string>
#include "ctl/online/lua/api.h"

#include "meta.pb.h"

namespace metasrv::ctl {

// The transaction that the table at `index` describes (lua.md §5). Errors: the text after "Invalid transaction:
// ", which begins with the path of the wrong part.
[[nodiscard]] std::expected<meta::TxnRequest, std::string> ReadTransaction(lua_State* state, int index);

// A longer sleep or timeout is cut to this, so that it fits into a Duration.
inline constexpr double kWaitSecondsMax = 1e9;

// Seconds, fractions allowed, as the interface takes them (§2, §5).
// Errors: "<what>: duration must be finite, non-negative, and representable".
[[nodiscard]] std::expected<double, std::string> CheckSeconds(double seconds, const std::string& what);

}  // namespace metasrv::ctl
