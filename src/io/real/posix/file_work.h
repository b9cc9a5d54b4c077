#pragma once

#include <optional>

#include "common/commit_delay.h"

namespace metasrv::io {

// Marks background file work of this process as running until its destruction, so that a slow log write can be
// attributed to it. Thread-safe.
class FileWork {
 public:
  explicit FileWork(CommitDelay kind);
  ~FileWork();
  FileWork(const FileWork&) = delete;
  FileWork& operator=(const FileWork&) = delete;

  // Returns the first of deletion, allocation, flush and compaction that ran within the last `span`. Never blocks.
  [[nodiscard]] static std::optional<CommitDelay> Within(Duration span);

 private:
  const CommitDelay kind_;
};

}  // namespace metasrv::io
