#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/prng.h"
#include "io/file_system.h"
#include "io/sim/disk/sim_inode.h"

namespace metasrv::io {

enum class FileCall : std::uint8_t {
  kOpen,
  kStat,
  kList,
  kReadLink,
  kFreeBytes,
  kCreateDirectory,
  kRename,
  kRemove,
  kRead,
  kWrite,
  kSize,
  kSync,
  kDropCache,
  kAllocate,
  kSetDirect,
  kLock,
};
[[nodiscard]] const char* ToString(FileCall call);

// The fault to inject into one file system call.
struct CallFault {
  int error = 0;  // an errno, or 0. A failed write or fsync persists random sectors; other failed calls do nothing
  bool is_short = false;  // a read or a write transfers only part of its bytes
  bool halts = false;     // the process dies in this call; a write still reaches the page cache
};

// The features that differ between real file systems.
struct FileSystemTraits {
  std::uint64_t direct_alignment = 512;  // 0 if direct I/O is not supported
  bool allocates = true;                 // whether fallocate is supported
};

// An in-memory file system for one thread and one process at a time. A power failure loses unsynced changes as far as
// the FileSystem contract allows. Relative paths begin at the root.
class SimFileSystem final : public FileSystem {
 public:
  // An immutable copy of a whole file system.
  using Image = std::shared_ptr<const SimInode>;
  using Interceptor = std::function<CallFault(FileCall call, const std::string& path)>;

  explicit SimFileSystem(std::uint64_t seed, FileSystemTraits traits = {});

  // --- Faults ---
  // Sets the callback that chooses the fault of each call by a running process. Returns the previous callback. Both may
  // be empty.
  Interceptor SetInterceptor(Interceptor interceptor) { return std::exchange(interceptor_, std::move(interceptor)); }
  // Sets the value that FreeBytes returns.
  void SetFreeBytes(std::uint64_t bytes) { free_bytes_ = bytes; }
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }
  // Simulates the death of the process: every call fails and has no effect, until Restart.
  void Halt() { is_halted_ = true; }
  [[nodiscard]] bool is_halted() const { return is_halted_; }
  // Begins the next process. Files that earlier processes have opened stay unusable.
  void Restart();
  // Halts, and keeps only a random part of the unsynced changes.
  void CutPower();

  // --- For the simulated operator ---
  // Returns a copy of all files as a process would read them now.
  [[nodiscard]] Image TakeImage() const { return root_->Copy(true); }
  // Replaces all files with `image`, or with none if it is null, and restarts. If `is_synced` is false, the files are
  // only in the page cache, as after a fresh copy.
  void Load(const Image& image, bool is_synced = true);
  // Replaces all files with the current content of `other`, and restarts.
  void Load(const SimFileSystem& other) { Load(other.root_); }
  // These create a symbolic link and a mount point, both durable at once. Requires: the parent exists, and for Mount
  // the directory too.
  void CreateLink(const std::string& path, std::string target);
  void Mount(const std::string& path);

  [[nodiscard]] Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  [[nodiscard]] Result<FileInfo> Stat(const std::string& path, Links links) override;
  [[nodiscard]] Result<std::vector<std::string>> List(const std::string& path) override;
  [[nodiscard]] Result<std::string> ReadLink(const std::string& path) override;
  [[nodiscard]] Result<std::uint64_t> FreeBytes(const std::string& path) override;
  [[nodiscard]] Result<bool> MayCreateIn(const std::string& path) override;
  [[nodiscard]] Result<void> CreateDirectory(const std::string& path) override;
  [[nodiscard]] Result<void> Rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] Result<void> Remove(const std::string& path) override;

 private:
  friend class SimFile;

  struct ResolvedPath {
    SimInode* parent = nullptr;
    std::string name;
    std::shared_ptr<SimInode> inode;  // null if `parent` has no entry `name`
  };

  // Returns the fault for a call that the process with the number `epoch` makes now.
  [[nodiscard]] CallFault Intercept(FileCall call, const std::string& path, std::uint64_t epoch);
  // Errors: an errno.
  [[nodiscard]] std::expected<ResolvedPath, int> Resolve(std::string_view path, Links links) const;
  // Returns the injected error of `call`, if any, and otherwise resolves `path`.
  [[nodiscard]] Result<ResolvedPath> Find(FileCall call, const std::string& path, Links links);
  // Like Find, but an absent name is an error.
  [[nodiscard]] Result<ResolvedPath> FindPresent(FileCall call, const std::string& path, Links links);

  Prng prng_;
  const FileSystemTraits traits_;
  std::shared_ptr<SimInode> root_;
  Interceptor interceptor_;
  std::uint64_t free_bytes_ = UINT64_MAX;
  std::uint64_t epoch_ = 0;  // the number of the current process; Restart increments it
  bool is_halted_ = false;
};

}  // namespace metasrv::io
