#pragma once

#include <cstdint>
#include <string>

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

struct Status {
  Code code = Code::kOk;
  std::string text = {};  // human-readable; empty on success

  [[nodiscard]] bool ok() const { return code == Code::kOk; }
};

}  // namespace metasrv::net
