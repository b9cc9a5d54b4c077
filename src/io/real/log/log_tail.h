#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "io/real/log/stored_log.h"
#include "io/worker.h"

namespace metasrv::io {

struct LogTailOptions {
  std::uint64_t segment_bytes = 0;  // of new files, unless a write needs more
  std::uint32_t opening = 0;        // not that of an earlier opening of this log, or hardly ever
};

// Where a log ends on its disk, and the files that it goes on in. A write is Write, and Follow when that has succeeded.
// Any thread may make one of these calls at a time; Write leaves the entries of log() readable.
class LogTail {
 public:
  // `directory` outlives this. `file_worker` makes and removes files, so that no write waits for that.
  LogTail(StoredLog log, LogDirectory& directory, LogTailOptions options, std::unique_ptr<Worker> file_worker);

  // Makes a file if none has room, and returns when the write is durable. Errors: kIo, kNoSpace.
  [[nodiscard]] Result<void> Write(const std::vector<LogChange>& changes);
  // Never blocks. `free_bytes`: of the disk, if known.
  void Follow(const std::vector<LogChange>& changes, std::optional<std::uint64_t> free_bytes);

  // Between Write and Follow: the mark for a write that has begun a file.
  [[nodiscard]] std::optional<LogMark> MarkOfNewFile() const;

  [[nodiscard]] const StoredLog& log() const { return log_; }

 private:
  // Sets the place of the write.
  [[nodiscard]] std::vector<Block> Lay(const std::vector<LogChange>& changes);
  // `own_first`: the first write of the file that the record will be in.
  [[nodiscard]] std::string Encode(const std::vector<LogChange>& changes, std::uint64_t own_first);
  // A free file with room that has no reader any more, or a new one.
  [[nodiscard]] Result<SharedSegment> NextFile(std::uint64_t bytes);
  // `write_bytes`: the expected size of the writes to the file.
  [[nodiscard]] Result<SharedSegment> Make(std::uint64_t number, std::uint64_t bytes, std::uint64_t write_bytes) const;
  void MakeSpare();
  void TakeSpare();

  StoredLog log_;
  LogDirectory& directory_;
  const LogTailOptions options_;
  std::uint64_t last_name_ = 0;

  // The last write.
  RecordHead head_;
  SharedSegment file_;  // null: it begins a file that is yet to be found
  std::uint64_t sector_ = 0;

  bool awaits_spare_ = false;
  std::mutex spare_mutex_;
  std::optional<Result<SharedSegment>> spare_;  // a file that was made ahead
  const std::unique_ptr<Worker> file_worker_;   // last: its jobs use the rest
};

}  // namespace metasrv::io
