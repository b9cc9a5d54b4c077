#pragma once

#include <rocksdb/status.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "io/error.h"

namespace metasrv::io {

// Returns the errno of a failed system call if the operator gets advice for it, and otherwise 0. RocksDB keeps only the
// text of an errno. The text of ENFILE begins with that of EMFILE, so it is tried first.
[[nodiscard]] inline int ErrnoOf(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  for (const int code : {ENFILE, EMFILE, EFBIG, EACCES, EPERM}) {
    if (text.contains(std::strerror(code))) return code;
  }
  return 0;
}

// Turns RocksDB's answer into ours: the only place that does.
// Requires: !status.ok().
[[nodiscard]] inline Error ToError(const rocksdb::Status& status) {
  // RocksDB 7.8 calls a newer table format corruption.
  if (status.ToString().contains("unsupported format_version: 6")) {
    return Error{ErrorKind::kIncompatible,
                 status.ToString() +
                     "; a build with a newer RocksDB, such as Debian 13's, wrote this table: run the node with such a "
                     "build, or export the directory with its databend-metactl and import the file"};
  }
  const auto kind = [&status] {
    // A file that the database lists and the disk does not have is damage, not absence (K7).
    if (status.IsCorruption() || status.IsPathNotFound()) return ErrorKind::kCorrupt;
    if (status.IsNoSpace() || status.ToString().contains("Disk quota exceeded")) return ErrorKind::kNoSpace;
    if (status.IsNotFound()) return ErrorKind::kNotFound;
    if (status.IsInvalidArgument() || status.IsNotSupported()) return ErrorKind::kIncompatible;
    return ErrorKind::kIo;
  };
  return Error{kind(), status.ToString(), ErrnoOf(status)};
}

// `what` says what was tried, for the operator.
[[nodiscard]] inline Error ToError(const rocksdb::Status& status, const std::string& what) {
  Error error = ToError(status);
  error.detail = what + ": " + error.detail;
  return error;
}

[[nodiscard]] inline Result<void> ToResult(const rocksdb::Status& status) {
  if (status.ok()) return {};
  return std::unexpected(ToError(status));
}

}  // namespace metasrv::io
