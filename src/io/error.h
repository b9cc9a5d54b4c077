#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace metasrv::io {

// What a caller can act on. Everything but kNotFound is fail-stop for a running node (docs/internals/storage.md).
enum class ErrorKind : std::uint8_t {
  kNotFound,     // there is no such thing
  kCorrupt,      // the data is there and wrong; never answered as a shorter log (docs/internals/storage.md, K7)
  kIo,           // a read, write or sync failed
  kNoSpace,      // the disk is full; the store is as before the call (K12)
  kPoisoned,     // an earlier write or sync failed: nothing is acknowledged any more (K6)
  kLocked,       // another process uses the directory
  kIncompatible  // written by another program or version
};

struct Error {
  ErrorKind kind{};
  std::string detail;  // names the file and the reason, for the operator
  int code = 0;        // errno, if a system call has failed
};

template <class T>
using Result = std::expected<T, Error>;

// The error of the system call `what` on `path`, which has failed with the errno `code`.
[[nodiscard]] std::unexpected<Error> FailedCall(int code, std::string_view what, std::string_view path);

[[nodiscard]] const char* ToString(ErrorKind kind);

// For reads that cannot return an error: a replica that cannot read its own data must not answer. Prints the reason,
// and exits with 1.
[[noreturn]] void DieOfFailedRead(const Error& error);

}  // namespace metasrv::io
