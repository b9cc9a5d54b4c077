#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/error.h"

namespace metasrv::io {

enum class FileKind : std::uint8_t { kAbsent, kFile, kDirectory, kLink, kOther };

struct FileInfo {
  FileKind kind = FileKind::kAbsent;
  std::uint64_t size = 0;
  bool is_mount_point = false;
  std::uint64_t modified_ms = 0;  // since 1970, by the file system's clock; 0: not known
};

enum class Links : std::uint8_t { kFollow, kDoNotFollow };

struct OpenMode {
  bool write = false;        // in addition to reading
  bool create = false;       // if the file is absent
  bool exclusive = false;    // requires `create`: fails with the code EEXIST when the name is taken
  bool truncate = false;     // requires `write`
  bool sync_writes = false;  // the bytes of a write are durable when it returns (O_DSYNC)
  // For a path that may be a pipe or a device. Each read or write must begin where the last one ended, and `write`
  // opens for writing only.
  bool sequential = false;
  unsigned permissions = 0644;  // of a new file, before the umask
  bool preallocates = false;    // the writes only prepare the file, and give way to those with `sync_writes`
};

enum class LockKind : std::uint8_t {
  kOpenFile,  // flock: held by this open file. Also for directories, where it holds on one machine only
  kProcess,   // fcntl: held until the process closes any descriptor of the file. Requires write access
};

// An open file or directory. It stays usable after a rename or a removal. Thread-safe. Errors: as in FileSystem.
class File {
 public:
  virtual ~File() = default;

  // Both may be short; io/files.h has the loops. A read returns 0 only at the end of the file, a write never.
  [[nodiscard]] virtual Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const = 0;
  [[nodiscard]] virtual Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) = 0;
  [[nodiscard]] virtual Result<std::uint64_t> Size() const = 0;

  // fsync: makes the bytes and the size of a file durable, but not its name; or the entries of a directory. After a
  // failure the unsynced bytes may be lost although reads still return them, and a second Sync may succeed.
  [[nodiscard]] virtual Result<void> Sync() = 0;
  // Evicts the synced bytes from the page cache, so that reads return what the disk holds.
  [[nodiscard]] virtual Result<void> DropCache() = 0;
  // Allocates the first `bytes`, and extends the file with zeros to that size. Not every file system supports it.
  [[nodiscard]] virtual Result<void> Allocate(std::uint64_t bytes) = 0;
  // Direct I/O from now on, or no longer. Not every file system supports it. A direct write whose offset, size or
  // memory is not aligned as the device needs it fails with the code EINVAL, and changes nothing.
  [[nodiscard]] virtual Result<void> SetDirect(bool direct) = 0;

  // Whether `path` still leads to this file.
  [[nodiscard]] virtual Result<bool> IsAt(const std::string& path) const = 0;
  // Takes the permissions of the file at `path`, and its owner and group as far as this process may set them. If the
  // group differs then, it gets no more than all other users.
  [[nodiscard]] virtual Result<void> CopyAccessFrom(const std::string& path) = 0;

  // Takes an exclusive lock without waiting. False: it is held by another open file or process.
  [[nodiscard]] virtual Result<bool> TryLock(LockKind kind) = 0;
  // Whether another process holds the lock of the kind kProcess.
  [[nodiscard]] virtual Result<bool> IsLockedByOtherProcess() const = 0;
};

// The only way to files, for the stores and for the tools. Thread-safe. Every call may block, so none belongs on an
// event loop.
//
// A power cut keeps any subset of the changes since the last Sync: sectors of 512 bytes in a file, and entries in a
// directory. A rename is atomic.
//
// Errors name the call, the path and the cause, and carry errno in `code`. kNotFound: the path is absent. kNoSpace: the
// disk is full, or the quota is used up. kIo: everything else.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  [[nodiscard]] virtual Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) = 0;
  // An absent path is an answer, kAbsent, and not an error.
  [[nodiscard]] virtual Result<FileInfo> Stat(const std::string& path, Links links) = 0;
  // The names in a directory, in no order.
  [[nodiscard]] virtual Result<std::vector<std::string>> List(const std::string& path) = 0;
  [[nodiscard]] virtual Result<std::string> ReadLink(const std::string& path) = 0;
  // What this process may still write to the file system of `path`.
  [[nodiscard]] virtual Result<std::uint64_t> FreeBytes(const std::string& path) = 0;
  // Whether this process has the permission to create and rename files in the directory `path`.
  [[nodiscard]] virtual Result<bool> MayCreateIn(const std::string& path) = 0;

  // Fails with the code EEXIST when the name is taken.
  [[nodiscard]] virtual Result<void> CreateDirectory(const std::string& path) = 0;
  // Replaces a file, or an empty directory, at `to`. Requires: both names are in one directory.
  [[nodiscard]] virtual Result<void> Rename(const std::string& from, const std::string& to) = 0;
  // Removes a file, a symbolic link or an empty directory.
  [[nodiscard]] virtual Result<void> Remove(const std::string& path) = 0;
};

}  // namespace metasrv::io
