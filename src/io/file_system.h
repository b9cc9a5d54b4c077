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
  std::uint64_t modified_ms = 0;  // milliseconds since 1970, by the file system's clock; 0 if unknown
  bool is_sparse = false;         // the file occupies fewer bytes than its size, by holes or by compression
};

// Whether a call follows a symbolic link in the last component of its path.
enum class Links : std::uint8_t { kFollow, kDoNotFollow };

struct OpenMode {
  bool write = false;        // opens for writing as well as reading
  bool create = false;       // creates the file if it is absent
  bool exclusive = false;    // requires `create`; fails with the code EEXIST if the name exists
  bool truncate = false;     // requires `write`
  bool sync_writes = false;  // the bytes of a write are durable when it returns (O_DSYNC)
  // Allows the path to be a pipe or a device. Each read or write must then begin where the last one ended, and `write`
  // opens for writing only.
  bool sequential = false;
  unsigned permissions = 0644;  // mode bits of a new file, before the umask
  // The writes only preallocate the file, so they yield the disk to those with `sync_writes`.
  bool preallocates = false;
};

enum class LockKind : std::uint8_t {
  kOpenFile,  // flock: held by this open file. Works on directories too, but there only within one machine
  kProcess,   // fcntl: held until the process closes any descriptor of the file. Requires write access
};

// An open file or directory. It stays usable after it is renamed or removed. Thread-safe. Errors: as in FileSystem.
class File {
 public:
  virtual ~File() = default;

  // A read or write may transfer fewer bytes than requested; io/files.h has the loops. A read returns 0 only at the end
  // of the file, and a write never returns 0.
  [[nodiscard]] virtual Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const = 0;
  [[nodiscard]] virtual Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) = 0;
  [[nodiscard]] virtual Result<std::uint64_t> Size() const = 0;

  // fsync. For a file, makes its bytes and size durable, but not its name. For a directory, makes its entries durable.
  // After a failure the unsynced bytes may be lost although reads still return them, and a second Sync may succeed.
  [[nodiscard]] virtual Result<void> Sync() = 0;
  // Evicts the synced bytes from the page cache, so that reads return what the disk holds.
  [[nodiscard]] virtual Result<void> DropCache() = 0;
  // Allocates the first `bytes`, and extends the file with zeros to that size. Not every file system supports it.
  [[nodiscard]] virtual Result<void> Allocate(std::uint64_t bytes) = 0;
  // Turns direct I/O (O_DIRECT) on or off. Not every file system supports it. A direct write whose offset, size or
  // buffer is not aligned as the device requires fails with the code EINVAL, and changes nothing.
  [[nodiscard]] virtual Result<void> SetDirect(bool direct) = 0;

  // Returns whether `path` still names this file.
  [[nodiscard]] virtual Result<bool> IsAt(const std::string& path) const = 0;
  // Copies the permissions of the file at `path`, and its owner and group as far as this process may set them. If the
  // group cannot be copied, this file's group gets no more rights than other users have.
  [[nodiscard]] virtual Result<void> CopyAccessFrom(const std::string& path) = 0;

  // Takes an exclusive lock without waiting. Returns false if another open file or process holds the lock.
  [[nodiscard]] virtual Result<bool> TryLock(LockKind kind) = 0;
  // Whether another process holds the lock of the kind kProcess.
  [[nodiscard]] virtual Result<bool> IsLockedByOtherProcess() const = 0;
};

// The interface through which the stores and the tools access all files, so that the simulator can replace the disk.
// Thread-safe. Every call may block, so none may run on an event loop.
//
// A power failure keeps an arbitrary subset of the changes since the last Sync. The units are 512-byte sectors in a
// file, and entries in a directory. A rename is atomic.
//
// Errors name the call, the path and the cause, and carry errno in `code`. kNotFound: the path is absent. kNoSpace: the
// disk is full, or the quota is used up. kIo: everything else.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  [[nodiscard]] virtual Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) = 0;
  // Reports an absent path as FileKind::kAbsent, not as an error.
  [[nodiscard]] virtual Result<FileInfo> Stat(const std::string& path, Links links) = 0;
  // Returns the names in a directory, in no particular order.
  [[nodiscard]] virtual Result<std::vector<std::string>> List(const std::string& path) = 0;
  [[nodiscard]] virtual Result<std::string> ReadLink(const std::string& path) = 0;
  // Returns how many bytes this process may still write to the file system that holds `path`.
  [[nodiscard]] virtual Result<std::uint64_t> FreeBytes(const std::string& path) = 0;
  // Whether this process has the permission to create and rename files in the directory `path`.
  [[nodiscard]] virtual Result<bool> MayCreateIn(const std::string& path) = 0;

  // Fails with the code EEXIST if the name exists.
  [[nodiscard]] virtual Result<void> CreateDirectory(const std::string& path) = 0;
  // Replaces a file, or an empty directory, at `to`. Requires: both names are in one directory.
  [[nodiscard]] virtual Result<void> Rename(const std::string& from, const std::string& to) = 0;
  // Removes a file, a symbolic link or an empty directory.
  [[nodiscard]] virtual Result<void> Remove(const std::string& path) = 0;
};

}  // namespace metasrv::io
