#pragma once

#include <optional>
#include <string>

#include "io/real/posix/file_work.h"

namespace metasrv::io {

// A scope guard that the caller creates before it unlinks a file. Freeing many blocks at once stalls all writes on a
// disk that is mounted with `discard`. So the guard keeps a large file open, and its destructor truncates the file in
// steps, at the pace of the DiskPacer.
//
// The file is freed at once if the log is idle or the disk is nearly full. It is left intact while it has another name
// or another open descriptor, in any process. An error only ends the pacing.
class PacedDeletion {
 public:
  explicit PacedDeletion(const std::string& path);
  ~PacedDeletion();
  PacedDeletion(const PacedDeletion&) = delete;
  PacedDeletion& operator=(const PacedDeletion&) = delete;

 private:
  int descriptor_ = -1;
  std::optional<FileWork> work_;
};

}  // namespace metasrv::io
