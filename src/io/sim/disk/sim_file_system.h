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

// What happens to one call.
struct CallFault {
  int error = 0;          // an errno. A failed write or sync leaves drawn sectors behind, other calls do nothing
  bool is_short = false;  // a read or a write does only a part
  bool halts = false;     // the process dies in this call; a write has reached the page cache
};

// What differs between file systems.
struct FileSystemTraits {
  std::uint64_t direct_alignment = 512;  // 0: no direct I/O
  bool allocates = true;                 // fallocate
};

// A file system in memory, for one thread and one process at a time. It loses what FileSystem permits it to lose.
// Relative paths begin at the root.
class SimFileSystem final : public FileSystem {
 public:
  // Everything on a file system, frozen.
  using Image = std::shared_ptr<const SimInode>;
  using Interceptor = std::function<CallFault(FileCall call, const std::string& path)>;

  explicit SimFileSystem(std::uint64_t seed, FileSystemTraits traits = {});

  // --- Faults ---
  // Asked before each call of a living process. Returns the one before; both may be empty.
  Interceptor SetInterceptor(Interceptor interceptor) { return std::exchange(interceptor_, std::move(interceptor)); }
  // What FreeBytes answers.
  void SetFreeBytes(std::uint64_t bytes) { free_bytes_ = bytes; }
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }
  // The process is dead: every call fails and has no effect, until Restart.
  void Halt() { is_halted_ = true; }
  [[nodiscard]] bool is_halted() const { return is_halted_; }
  // The next process begins. Files of earlier ones stay dead.
  void Restart();
  // Halts, and keeps a drawn part of what was not synced.
  void CutPower();

  // --- For the operator ---
  // As a process would read it now.
  [[nodiscard]] Image TakeImage() const { return root_->Copy(true); }
  // Replaces everything, and restarts. Null: an empty file system. Without `is_synced` it is a copy that is still in
  // the page cache.
  void Load(const Image& image, bool is_synced = true);
  // The same with what `other` shows now.
  void Load(const SimFileSystem& other) { Load(other.root_); }
  // Both are durable at once. Require: the parent exists; for Mount the directory too.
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

  // Where a path leads.
  struct Place {
    SimInode* parent = nullptr;
    std::string name;
    std::shared_ptr<SimInode> inode;  // null: `parent` has no such name
  };

  // The fault of a call that the process `epoch` makes now.
  [[nodiscard]] CallFault Intercept(FileCall call, const std::string& path, std::uint64_t epoch);
  // Errors: an errno.
  [[nodiscard]] std::expected<Place, int> Resolve(std::string_view path, Links links) const;
  // Intercepts, then resolves.
  [[nodiscard]] Result<Place> Find(FileCall call, const std::string& path, Links links);
  // The same, and an absent name is an error.
  [[nodiscard]] Result<Place> FindPresent(FileCall call, const std::string& path, Links links);

  Prng prng_;
  const FileSystemTraits traits_;
  std::shared_ptr<SimInode> root_;
  Interceptor interceptor_;
  std::uint64_t free_bytes_ = UINT64_MAX;
  std::uint64_t epoch_ = 0;  // counts processes
  bool is_halted_ = false;
};

}  // namespace metasrv::io
