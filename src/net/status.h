#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "net/limit.h"

namespace metasrv::net {

// The gRPC status codes, with their numbers on the wire.
enum class Code : std::uint8_t {
  kOk = 0,
  kCancelled = 1,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

// A server sends this header with the status of a call that it has not begun to process. A status code cannot tell
// that, because a proxy sends the same codes for requests that it has passed on.
inline constexpr const char* kNotRunHeader = "x-databend-meta-not-run";

struct Status {
  Code code = Code::kOk;
  std::string text = {};            // human-readable; empty on success
  std::optional<Limit> limit = {};  // the limit of the server that has caused this refusal; it is not sent

  [[nodiscard]] bool ok() const { return code == Code::kOk; }
};

}  // namespace metasrv::net
