#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"
#include "io/stored_files.h"
#include "stores/log/log_lock.h"

namespace metasrv::stores {

// Records that a given write of the log was durable, so that recovery detects the loss of the newest file. The mark is
// stored as the name of an empty file: a rename changes it atomically, and it has no content that could be corrupt.
struct LogMark {
  std::uint64_t write = 0;       // the sequence number of the durable write
  std::uint64_t file_bytes = 0;  // the size of the file that holds that write

  friend auto operator<=>(const LogMark&, const LogMark&) = default;
};

[[nodiscard]] std::string NameOf(const LogMark& mark);
// Returns nullopt if `name` is not the name of a mark.
[[nodiscard]] std::optional<LogMark> ParseLogMark(std::string_view name);

// The suffix of the log's segment files.
inline constexpr std::string_view kSegmentSuffix = ".wal";
// Writes begin and end at multiples of this size, as direct I/O requires.
inline constexpr std::size_t kBlockBytes = 4096;

enum class LogUse { kRead, kWrite };

// How a new log file gets its disk blocks.
enum class Blocks {
  kWritten,  // filled with zeros
  // Only allocated, if the file system supports fallocate. This saves writing the zeros, but the first write to each
  // block costs a commit of the file system's journal.
  kReserved,
};

// Creates, opens, writes and removes the files of one log. A file's size never changes. Thread-safe, except that only
// one Write may run at a time. Every call may block. Errors of all methods: kIo, kNoSpace.
class LogDirectory {
 public:
  // With LogUse::kWrite, creates the directory if it is missing, locks it, removes unfinished files, and fsyncs the
  // directory. Errors: also kLocked.
  [[nodiscard]] static io::Result<std::unique_ptr<LogDirectory>> Open(io::FileSystem& files, const std::string& path,
                                                                      LogUse use);

  [[nodiscard]] io::Result<std::vector<std::string>> List() const;
  // Opens a file for reading. If the directory is open for writing, everything read from the file is durable.
  [[nodiscard]] io::Result<std::shared_ptr<const io::StoredFile>> OpenFile(const std::string& name) const;
  // Durably creates a file that reads as zeros. A crash leaves either the complete file or none of that name.
  [[nodiscard]] io::Result<std::shared_ptr<const io::StoredFile>> Create(const std::string& name, std::uint64_t bytes,
                                                                         Blocks blocks) const;
  // Removes a file, and returns when the removal is durable.
  [[nodiscard]] io::Result<void> Remove(const std::string& name) const;
  // Returns when the bytes are durable. Requires: `at`, and the size and address of `bytes`, are multiples of
  // kBlockBytes.
  [[nodiscard]] io::Result<void> Write(const std::string& name, std::uint64_t at, std::string_view bytes);
  // Durably replaces the LogMark. Must not run concurrently with a Write or another SetMark.
  [[nodiscard]] io::Result<void> SetMark(const LogMark& mark);
  // Fails if an open file was deleted or replaced (see LogStore::CheckFiles).
  [[nodiscard]] io::Result<void> CheckFiles() const;

 private:
  struct OpenFiles;

  LogDirectory(io::FileSystem& files, std::string path);
  [[nodiscard]] io::Result<void> PrepareForWriting();
  [[nodiscard]] io::Result<void> CreateZeroedFile(const std::string& path, std::uint64_t bytes, Blocks blocks) const;
  [[nodiscard]] std::unexpected<io::Error> WithSpaceAdvice(io::Error error, std::uint64_t needed) const;
  [[nodiscard]] std::shared_ptr<const io::StoredFile> Track(std::shared_ptr<const io::File> file,
                                                            const std::string& path, std::uint64_t bytes) const;

  io::FileSystem& files_;
  const std::string path_;
  LogLock lock_;           // held if the directory is open for writing
  std::string mark_name_;  // the file name of the current LogMark; empty if there is none
  // Only the file of the last Write stays open for writing. The other files need just one descriptor each, for reads.
  std::string written_name_;
  std::unique_ptr<io::File> written_;
  const std::shared_ptr<OpenFiles> open_;
};

}  // namespace metasrv::stores
