#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <vector>

#include "io/event_loop.h"
#include "io/real/stored_log.h"

namespace metasrv::io {

// Where a log ends on its disk, and the files that it goes on in. A write is Lay, then Begin or Write, and Follow when
// it is durable. Any thread may make one of these calls at a time; all but Follow leave the entries of log() readable.
class LogTail {
 public:
  // `disk` outlives this. New files get `segment_bytes`, or what a larger write needs. `opening`: not that of an
  // earlier opening of this log, or hardly ever. `run_aside` makes and removes files, in order, while this lives.
  LogTail(StoredLog log, LogDisk& disk, std::uint64_t segment_bytes, std::uint32_t opening,
          std::function<void(Task)> run_aside);

  void Lay(const std::vector<LogChange>& changes);
  // As LogDisk::BeginWrite.
  [[nodiscard]] bool Begin(LogDisk::Written& done);
  // Makes a file if none has room, and returns when the write is durable. Errors: kIo, kNoSpace.
  [[nodiscard]] LogDisk::Result Write();
  void Follow(const std::vector<LogChange>& changes);

  [[nodiscard]] const StoredLog& log() const { return log_; }

 private:
  using Made = std::expected<SharedSegment, Error>;

  // `own_first`: the first write of the file that the record will be in.
  [[nodiscard]] std::string Encode(const std::vector<LogChange>& changes, std::uint64_t own_first);
  [[nodiscard]] std::string_view bytes() const {
    return {reinterpret_cast<const char*>(blocks_.data()), blocks_.size() * kBlockBytes};
  }
  void TakeSpare();
  // Gives the write a free file with room that nobody reads any more, unless it has one. False: there is none.
  [[nodiscard]] bool FindFile();
  // `write_bytes`: the expected size of the writes to the file.
  [[nodiscard]] Made Make(std::uint64_t number, std::uint64_t bytes, std::uint64_t write_bytes) const;

  StoredLog log_;
  LogDisk& disk_;
  const std::uint64_t segment_bytes_;
  const std::uint32_t opening_;
  const std::function<void(Task)> run_aside_;
  std::uint64_t last_name_ = 0;
  std::future<Made> spare_;  // a file that is made ahead, so that no write waits for it

  // The write that was laid out.
  RecordHead head_;
  std::vector<Block> blocks_;
  SharedSegment file_;  // null: it begins a file that is yet to be found
  std::uint64_t sector_ = 0;
};

}  // namespace metasrv::io
