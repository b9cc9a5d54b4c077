#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"
#include "io/real/log/log_lock.h"
#include "io/stored_files.h"

namespace metasrv::io {

// Says that a write of the log was durable, so that recovery notices the loss of the newest file. It is the name of an
// empty file: a rename changes it atomically, and it has no content that could be corrupt.
struct LogMark {
  std::uint64_t write = 0;
  std::uint64_t file_bytes = 0;  // of the file with that write

  friend auto operator<=>(const LogMark&, const LogMark&) = default;
};

[[nodiscard]] std::string NameOf(const LogMark& mark);
// None for the name of another file.
[[nodiscard]] std::optional<LogMark> ParseLogMark(std::string_view name);

// Ends the names of a log's files.
inline constexpr std::string_view kSegmentSuffix = ".wal";
// Writes begin and end at multiples of this, as direct I/O needs it.
inline constexpr std::size_t kBlockBytes = 4096;

enum class LogUse { kRead, kWrite };

// How a new file gets its blocks.
enum class Blocks {
  kWritten,
  // Only allocated, where the file system can do that. That saves writing the zeros, and costs each first write to a
  // block a commit of the file system's journal.
  kReserved,
};

// The files of one log. Their sizes never change. Thread-safe, but for one Write at a time; every call may block.
// Errors, of all: kIo, kNoSpace.
class LogDirectory {
 public:
  // For kWrite it creates the directory if that is missing, locks it, removes unfinished files, and makes the names of
  // the others durable. Errors: also kLocked.
  [[nodiscard]] static Result<std::unique_ptr<LogDirectory>> Open(FileSystem& files, const std::string& path,
                                                                  LogUse use);

  [[nodiscard]] Result<std::vector<std::string>> List() const;
  // In a directory that is open for writing, everything that the result reads is durable.
  [[nodiscard]] Result<std::shared_ptr<const StoredFile>> OpenFile(const std::string& name) const;
  // Makes a file of zeros, durable with its name. A crash leaves it whole, or none of that name.
  [[nodiscard]] Result<std::shared_ptr<const StoredFile>> Create(const std::string& name, std::uint64_t bytes,
                                                                 Blocks blocks) const;
  // Durable on return.
  [[nodiscard]] Result<void> Remove(const std::string& name) const;
  // Durable on return. Requires: `at`, size and memory are multiples of kBlockBytes.
  [[nodiscard]] Result<void> Write(const std::string& name, std::uint64_t at, std::string_view bytes);
  // Replaces the mark, durably. Counts as a Write.
  [[nodiscard]] Result<void> SetMark(const LogMark& mark);
  // As LogStore::CheckFiles.
  [[nodiscard]] Result<void> CheckFiles() const;

 private:
  struct OpenFiles;

  LogDirectory(FileSystem& files, std::string path);
  [[nodiscard]] Result<void> TakeForWriting();
  [[nodiscard]] Result<void> MakeZeros(const std::string& path, std::uint64_t bytes, Blocks blocks) const;
  [[nodiscard]] std::unexpected<Error> Explained(Error error, std::uint64_t needed) const;
  [[nodiscard]] std::shared_ptr<const StoredFile> Track(std::shared_ptr<const File> file, const std::string& path,
                                                        std::uint64_t bytes) const;

  FileSystem& files_;
  const std::string path_;
  LogLock lock_;           // held: the files may be written to
  std::string mark_name_;  // empty: there is none
  // The file of the last Write. The others need one descriptor each, for reads.
  std::string written_name_;
  std::unique_ptr<File> written_;
  const std::shared_ptr<OpenFiles> open_;
};

}  // namespace metasrv::io
