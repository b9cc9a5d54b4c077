#include "io/real/posix/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <optional>
#include <utility>

#include "io/real/posix/disk_pacer.h"
#include "io/real/posix/file_work.h"
#include "io/real/posix/paced_deletion.h"
#include "io/real/posix/private_files.h"

namespace metasrv::io {
namespace {

// Repeats a system call that a signal has interrupted.
auto Uninterrupted(auto call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

Result<void> ResultOfCall(int result, const char* what, const std::string& path) {
  return result < 0 ? FailedCall(errno, what, path) : Result<void>();
}

struct flock WholeFileLock() {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

FileKind KindOfMode(unsigned mode) {
  if (S_ISREG(mode)) return FileKind::kFile;
  if (S_ISDIR(mode)) return FileKind::kDirectory;
  return S_ISLNK(mode) ? FileKind::kLink : FileKind::kOther;
}

class PosixFile final : public File {
 public:
  PosixFile(std::string path, int descriptor, OpenMode mode)
      : path_(std::move(path)), descriptor_(descriptor), mode_(mode) {
    if (mode.preallocates) work_.emplace(CommitDelay::kAllocation);
  }
  // An error of close(2) is ignored: it concerns only unsynced bytes, whose durability was never promised.
  ~PosixFile() override { close(descriptor_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const override {
    const auto count = Uninterrupted([&] {
      return mode_.sequential ? read(descriptor_, to.data(), to.size())
                              : pread(descriptor_, to.data(), to.size(), static_cast<off_t>(at));
    });
    if (count < 0) return FailedCall(errno, "read", path_);
    return static_cast<std::size_t>(count);
  }

  Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) override {
    if (mode_.preallocates) bytes = bytes.substr(0, DiskPacer::Get().AwaitTurn());
    const auto count = Uninterrupted([&] {
      return mode_.sequential ? write(descriptor_, bytes.data(), bytes.size())
                              : pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(at));
    });
    if (count < 0) return FailedCall(errno, "write", path_);
    if (count == 0 && !bytes.empty()) return FailedCall(EIO, "write", path_);
    if (mode_.sync_writes) DiskPacer::Get().OnLogWritten(bytes.size());
    return static_cast<std::size_t>(count);
  }

  Result<std::uint64_t> Size() const override {
    struct stat found {};
    if (fstat(descriptor_, &found) != 0) return FailedCall(errno, "stat", path_);
    return static_cast<std::uint64_t>(found.st_size);
  }

  Result<void> Sync() override {
    return ResultOfCall(Uninterrupted([this] { return fsync(descriptor_); }), "sync", path_);
  }

  Result<void> DropCache() override {
    const int code = posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED);
    return code == 0 ? Result<void>() : FailedCall(code, "evict from the page cache", path_);
  }

  Result<void> Allocate(std::uint64_t bytes) override {
    const int result = Uninterrupted([&] { return fallocate(descriptor_, 0, 0, static_cast<off_t>(bytes)); });
    return ResultOfCall(result, "allocate", path_);
  }

  Result<void> SetDirect(bool direct) override {
    return ResultOfCall(fcntl(descriptor_, F_SETFL, direct ? O_DIRECT : 0), "set direct I/O for", path_);
  }

  Result<bool> IsAt(const std::string& path) const override {
    struct stat opened {};
    struct stat named {};
    if (fstat(descriptor_, &opened) != 0) return FailedCall(errno, "stat", path_);
    if (stat(path.c_str(), &named) != 0) return errno == ENOENT ? Result<bool>(false) : FailedCall(errno, "stat", path);
    return opened.st_ino == named.st_ino && opened.st_dev == named.st_dev;
  }

  Result<void> CopyAccessFrom(const std::string& path) override {
    constexpr auto kSameOwner = static_cast<uid_t>(-1);
    struct stat model {};
    if (stat(path.c_str(), &model) != 0) return FailedCall(errno, "stat", path);
    mode_t mode = model.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO);
    const bool has_group =
        fchown(descriptor_, model.st_uid, model.st_gid) == 0 || fchown(descriptor_, kSameOwner, model.st_gid) == 0;
    if (!has_group) mode &= S_IRWXU | S_IRWXO | (mode & S_IRWXO) << 3U;
    // A file system without modes gives all files the same one.
    if (struct stat own{}; fstat(descriptor_, &own) == 0 && (own.st_mode & ALLPERMS) == mode) return {};
    return ResultOfCall(fchmod(descriptor_, mode), "set the mode of", path_);
  }

  Result<bool> TryLock(LockKind kind) override {
    struct flock lock = WholeFileLock();
    const bool is_flock = kind == LockKind::kOpenFile;
    const int result = Uninterrupted(
        [&] { return is_flock ? flock(descriptor_, LOCK_EX | LOCK_NB) : fcntl(descriptor_, F_SETLK, &lock); });
    if (result == 0) return true;
    if (errno == EAGAIN || (errno == EACCES && !is_flock)) return false;
    return FailedCall(errno, "lock", path_);
  }

  Result<bool> IsLockedByOtherProcess() const override {
    struct flock lock = WholeFileLock();
    if (fcntl(descriptor_, F_GETLK, &lock) != 0) return FailedCall(errno, "test the lock of", path_);
    return lock.l_type != F_UNLCK;
  }

 private:
  const std::string path_;
  const int descriptor_;
  const OpenMode mode_;
  std::optional<FileWork> work_;
};

class PosixFiles final : public FileSystem {
 public:
  Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override {
    const int writing = mode.sequential ? O_WRONLY : O_RDWR;
    const int flags = O_CLOEXEC | (mode.write ? writing : O_RDONLY) | (mode.create ? O_CREAT : 0) |
                      (mode.exclusive ? O_EXCL : 0) | (mode.truncate ? O_TRUNC : 0) | (mode.sync_writes ? O_DSYNC : 0);
    const int descriptor = Uninterrupted([&] { return open(path.c_str(), flags, mode.permissions); });
    if (descriptor < 0) return FailedCall(errno, mode.create ? "create" : "open", path);
    if (mode.exclusive && (mode.permissions & (S_IRWXG | S_IRWXO)) == 0) WarnIfExposed(descriptor, path);
    return std::make_unique<PosixFile>(path, descriptor, mode);
  }

  Result<FileInfo> Stat(const std::string& path, Links links) override {
    struct statx found {};
    const int flags = links == Links::kFollow ? 0 : AT_SYMLINK_NOFOLLOW;
    constexpr unsigned kFields = STATX_TYPE | STATX_SIZE | STATX_MTIME | STATX_BLOCKS;
    if (Uninterrupted([&] { return statx(AT_FDCWD, path.c_str(), flags, kFields, &found); }) != 0) {
      if (errno == ENOENT) return FileInfo();
      return FailedCall(errno, "stat", path);
    }
    const std::int64_t modified_ms = found.stx_mtime.tv_sec * 1000 + found.stx_mtime.tv_nsec / 1'000'000;
    return FileInfo{KindOfMode(found.stx_mode), found.stx_size, (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0,
                    static_cast<std::uint64_t>(std::max<std::int64_t>(modified_ms, 0)),
                    found.stx_blocks * S_BLKSIZE < found.stx_size};
  }

  Result<std::vector<std::string>> List(const std::string& path) override {
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(opendir(path.c_str()), closedir);
    if (!directory) return FailedCall(errno, "list", path);
    std::vector<std::string> names;
    for (;;) {
      errno = 0;
      const dirent* entry = readdir(directory.get());
      if (entry == nullptr && errno != 0) return FailedCall(errno, "list", path);
      if (entry == nullptr) return names;
      if (const std::string_view name = entry->d_name; name != "." && name != "..") names.emplace_back(name);
    }
  }

  Result<std::string> ReadLink(const std::string& path) override {
    std::array<char, PATH_MAX> target{};
    const ssize_t count = readlink(path.c_str(), target.data(), target.size());
    if (count < 0) return FailedCall(errno, "read the link", path);
    return std::string(target.data(), static_cast<std::size_t>(count));
  }

  Result<std::uint64_t> FreeBytes(const std::string& path) override {
    struct statvfs found {};
    if (Uninterrupted([&] { return statvfs(path.c_str(), &found); }) != 0) {
      return FailedCall(errno, "get the free space of", path);
    }
    // Some FUSE file systems report nothing at all, which does not mean that they are full.
    if (found.f_blocks == 0) return FailedCall(ENOTSUP, "get the free space of", path);
    return std::uint64_t{found.f_bavail} * found.f_frsize;
  }

  Result<bool> MayCreateIn(const std::string& path) override {
    if (faccessat(AT_FDCWD, path.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return true;
    if (errno == EACCES || errno == EPERM || errno == EROFS) return false;
    return FailedCall(errno, "check the permissions of", path);
  }

  Result<void> CreateDirectory(const std::string& path) override {
    if (mkdir(path.c_str(), S_IRWXU | S_IRWXG | S_IRWXO) != 0) return FailedCall(errno, "create", path);
    WarnIfDirectoryIsExposed(path);
    return {};
  }

  Result<void> Rename(const std::string& from, const std::string& to) override {
    return ResultOfCall(std::rename(from.c_str(), to.c_str()), "rename", from);
  }

  Result<void> Remove(const std::string& path) override {
    const PacedDeletion deletion(path);
    return ResultOfCall(std::remove(path.c_str()), "remove", path);
  }
};

}  // namespace

FileSystem& PosixFileSystem() {
  static PosixFiles files;
  return files;
}

std::unique_ptr<File> AdoptFile(int descriptor, std::string path) {
  return std::make_unique<PosixFile>(std::move(path), descriptor, OpenMode());
}

}  // namespace metasrv::io
