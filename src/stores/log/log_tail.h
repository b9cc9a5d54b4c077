#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/mutex.h"
#include "io/worker.h"
#include "stores/log/stored_log.h"

namespace metasrv::stores {

struct LogTailOptions {
  std::uint64_t segment_bytes = 0;  // the size of new files, unless a write needs more
  std::uint32_t open_nonce = 0;     // random, so that it almost certainly differs each time the log is opened
};

// Appends records to the log's files, and creates, reuses and removes those files. Each append is a blocking Write and,
// if that has succeeded, a CompleteWrite, which updates log(). Any thread may make these calls, one at a time. The
// entries of log() stay readable during a Write.
class LogTail {
 public:
  // `directory` must outlive this object. `file_worker` creates and removes files, so that writes do not wait for that.
  LogTail(StoredLog log, LogDirectory& directory, LogTailOptions options, std::unique_ptr<io::Worker> file_worker);

  // Writes one record, and returns when it is durable. Creates a file if none has enough space. Errors: kIo, kNoSpace.
  [[nodiscard]] io::Result<void> Write(const std::vector<LogChange>& changes);
  // Applies the last successful Write to log(). Never blocks. `free_bytes` is the free disk space, if known.
  void CompleteWrite(const std::vector<LogChange>& changes, std::optional<std::uint64_t> free_bytes);

  // Returns the LogMark to store if the last Write has started a file. Requires: called between Write and
  // CompleteWrite.
  [[nodiscard]] std::optional<LogMark> MarkOfNewFile() const;

  [[nodiscard]] const StoredLog& log() const { return log_; }

 private:
  // Encodes the record as sectors, and sets `file_` and `sector_` to its position.
  [[nodiscard]] std::vector<Block> LayOutRecord(const std::vector<LogChange>& changes);
  // Encodes the record. `own_first` is the first write of the file that will hold it.
  [[nodiscard]] std::string Encode(const std::vector<LogChange>& changes, std::uint64_t own_first);
  // Returns a free file of at least `bytes` that no reader holds, or else a new file.
  [[nodiscard]] io::Result<SharedSegment> NextFile(std::uint64_t bytes);
  // Creates a log file. `write_bytes` is the expected size of the writes to it.
  [[nodiscard]] io::Result<SharedSegment> CreateSegment(std::uint64_t number, std::uint64_t bytes,
                                                        std::uint64_t write_bytes) const;
  // Has the worker create the next file in advance.
  void MakeSpare();
  // Moves the spare file to the free files if the worker has finished it.
  void TakeSpare();

  StoredLog log_;
  LogDirectory& directory_;
  const LogTailOptions options_;
  std::uint64_t last_file_number_ = 0;

  // The header and position of the current write.
  RecordHead head_;
  SharedSegment file_;  // null: the write starts a file that has not been chosen yet
  std::uint64_t sector_ = 0;

  bool awaits_spare_ = false;
  io::Mutex spare_mutex_;
  std::optional<io::Result<SharedSegment>> spare_
      ABSL_GUARDED_BY(spare_mutex_);               // a file that the worker has created in advance
  const std::unique_ptr<io::Worker> file_worker_;  // declared last, because its jobs use the other members
};

}  // namespace metasrv::stores
