#include "io/error.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace metasrv::io {

std::unexpected<Error> FailedCall(int code, std::string_view what, std::string_view path) {
  ErrorKind kind = ErrorKind::kIo;
  if (code == ENOENT) kind = ErrorKind::kNotFound;
  if (code == ENOSPC || code == EDQUOT) kind = ErrorKind::kNoSpace;
  return std::unexpected(Error{kind, std::string(what) + " " + std::string(path) + ": " + std::strerror(code), code});
}

const char* ToString(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::kNotFound: return "not found";
    case ErrorKind::kCorrupt: return "corrupt data";
    case ErrorKind::kIo: return "I/O error";
    case ErrorKind::kNoSpace: return "no space left on the disk";
    case ErrorKind::kPoisoned: return "stopped after an earlier disk error";
    case ErrorKind::kLocked: return "directory is in use";
    case ErrorKind::kIncompatible: return "incompatible data directory";
  }
  return "?";
}

void DieOfFailedRead(const Error& error) {
  std::fprintf(stderr, "fatal: %s: %s\n", ToString(error.kind), error.detail.c_str());
  std::_Exit(EXIT_FAILURE);
}

}  // namespace metasrv::io
