#include "io/real/data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

#include "io/real/file_calls.h"
#include "io/real/log_disk.h"

namespace metasrv::io {
namespace fs = std::filesystem;
namespace {

constexpr std::string_view kVersion = "V004";
constexpr std::string_view kCurrent = "df_meta";
constexpr std::string_view kReserve = "df_meta/reserve";
constexpr std::string_view kImporting = "df_meta.importing";     // being built or removed: worthless after a crash
constexpr std::string_view kReplaced = "df_meta.replaced";       // exists only while a finished import is swapped in
constexpr std::string_view kUpstream = "df_meta.databend-meta";  // what databend-meta wrote, after its conversion

using Result = std::expected<void, Error>;

std::string Join(const std::string& dir, std::string_view name) { return (fs::path(dir) / name).string(); }

std::unexpected<Error> Failed(const std::error_code& error, const std::string& what, const std::string& path) {
  return FailedCall(error.value(), what, path);
}

Result Rename(const std::string& raft_dir, std::string_view from, std::string_view to) {
  if (std::rename(Join(raft_dir, from).c_str(), Join(raft_dir, to).c_str()) != 0) {
    return FailedCall(errno, "rename", Join(raft_dir, from));
  }
  return SyncPath(raft_dir);
}

Result Remove(const std::string& raft_dir, std::string_view name) {
  std::error_code error;
  fs::remove_all(Join(raft_dir, name), error);
  if (error) return Failed(error, "remove", Join(raft_dir, name));
  return {};
}

bool Exists(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error);
}

bool Exists(const std::string& raft_dir, std::string_view name) { return Exists(Join(raft_dir, name)); }

bool IsEmpty(const std::string& dir) {
  std::error_code error;
  return fs::is_empty(dir, error) && !error;
}

Result CreateDirectories(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return Failed(error, "create", path);
  return {};
}

// Writes the version marker through a rename: it is whole or absent.
Result WriteVersion(const std::string& meta_dir) {
  const std::string path = Join(meta_dir, "VERSION");
  const std::string draft = path + ".tmp";
  errno = 0;
  std::ofstream file(draft, std::ios::trunc);
  file << "{\"version\":\"" << kVersion << "\"}";
  file.close();
  if (!file) return FailedCall(errno != 0 ? errno : EIO, "write", draft);
  if (auto synced = SyncPath(draft); !synced) return synced;
  if (std::rename(draft.c_str(), path.c_str()) != 0) return FailedCall(errno, "rename", draft);
  return SyncPath(meta_dir);
}

// The marker without blanks; empty when there is none.
std::string ReadVersion(const std::string& meta_dir) {
  std::ifstream file(Join(meta_dir, "VERSION"));
  std::string text;
  for (char c = 0; file.get(c);) {
    if (!std::isspace(static_cast<unsigned char>(c))) text += c;
  }
  return text;
}

// The directory skeleton, the marker last: a directory without one is still empty.
Result CreateLayout(const std::string& meta_dir) {
  const DataPaths paths(meta_dir);
  for (const std::string& path : {paths.log, paths.state, paths.snapshot}) {
    if (auto created = CreateDirectories(path); !created) return created;
  }
  if (auto synced = SyncPath(fs::path(paths.log).parent_path()); !synced) return synced;
  return WriteVersion(meta_dir);
}

bool HasFileNamed(const std::string& dir, std::string_view prefix, std::string_view suffix) {
  std::error_code error;
  for (fs::directory_iterator it(dir, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    if (name.starts_with(prefix) && name.ends_with(suffix)) return true;
  }
  return false;
}

std::unexpected<Error> Foreign(const std::string& raft_dir, const std::string& why) {
  return std::unexpected(
      Error{ErrorKind::kIncompatible,
            "'" + raft_dir + "' was written by another program or version (" + why +
                "): export it with the databend-metactl that belongs to it, then import the backup here"});
}

// databend-meta uses the same marker for files of its own, so the files decide. An empty directory is of nobody.
bool IsUpstream(const std::string& meta_dir) {
  const DataPaths paths(meta_dir);
  const bool has_files = HasFileNamed(paths.log, "r-", ".wal") || HasFileNamed(paths.snapshot, "", ".snap");
  return has_files && !Exists(paths.state);
}

std::unexpected<Error> ToBeConverted(const std::string& raft_dir, const std::string& what) {
  return std::unexpected(
      Error{ErrorKind::kIncompatible, "'" + raft_dir + "' " + what +
                                          ": start a databend-meta from 1.2.655 (November 2024) on with it once, which "
                                          "converts it to version V004, stop that, and then start this program"});
}

Result CheckWriter(const std::string& raft_dir) {
  const std::string meta_dir = Join(raft_dir, kCurrent);
  const std::string version = ReadVersion(meta_dir);
  const std::string expected = "{\"version\":\"" + std::string(kVersion) + "\"}";
  if (version.find("\"upgrading\"") != version.npos) {
    return ToBeConverted(raft_dir, "holds an upgrade of databend-meta that did not end (" + version + ")");
  }
  for (const std::string_view older : {"V0", "V001", "V002", "V003"}) {
    const bool is_older = version.find("\"" + std::string(older) + "\"") != version.npos;
    if (is_older || (version.empty() && Exists(meta_dir, older))) {
      return ToBeConverted(raft_dir, "holds data of databend-meta in version " + std::string(older));
    }
  }
  if (!version.empty() && version != expected) return Foreign(raft_dir, "its VERSION is " + version);
  const DataPaths paths(meta_dir);
  if (IsUpstream(meta_dir)) return {};
  if (HasFileNamed(paths.log, "r-", ".wal")) {
    return Foreign(raft_dir, "databend-meta was started on it after its conversion, and left r-*.wal files");
  }
  if (version.empty() && Exists(paths.state)) {
    // Created by a process that died before it wrote the marker; nothing can be in it but empty directories.
    if (!IsEmpty(paths.log) || !IsEmpty(paths.state)) return Foreign(raft_dir, "its VERSION file is missing");
  }
  return {};
}

// A name in `raft_dir` that nothing has yet.
std::string NameForUpstream(const std::string& raft_dir) {
  std::string name(kUpstream);
  for (int count = 2; Exists(raft_dir, name); ++count) name = std::string(kUpstream) + "." + std::to_string(count);
  return name;
}

// Removes what was replaced, unless databend-meta wrote it: that is the way back to it. Requires: nothing is there that
// is being imported.
Result Retire(const std::string& raft_dir) {
  if (!Exists(raft_dir, kReplaced)) return {};
  if (IsUpstream(Join(raft_dir, kReplaced))) return Rename(raft_dir, kReplaced, NameForUpstream(raft_dir));
  // A crash may leave a part of it, which tells no more who wrote it.
  if (auto renamed = Rename(raft_dir, kReplaced, kImporting); !renamed) return renamed;
  return Remove(raft_dir, kImporting);
}

// Brings the directory back to one df_meta after a crash; every step may be cut short and repeated (K13).
Result FinishImport(const std::string& raft_dir) {
  if (Exists(raft_dir, kReplaced) && !Exists(raft_dir, kCurrent)) {
    // The old data was moved away only after the new data was complete and synced, so the new data wins.
    const auto heir = Exists(raft_dir, kImporting) ? kImporting : kReplaced;
    if (auto renamed = Rename(raft_dir, heir, kCurrent); !renamed) return renamed;
  }
  if (auto removed = Remove(raft_dir, kImporting); !removed) return removed;
  return Retire(raft_dir);
}

// The lock is on the directory itself: it leaves no file behind, and an import cannot swap it away.
std::expected<int, Error> Lock(const std::string& raft_dir) {
  const int fd = open(raft_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return FailedCall(errno, "open", raft_dir);
  if (flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
  const int error = errno;
  close(fd);
  if (error != EWOULDBLOCK) return FailedCall(error, "lock", raft_dir);
  return std::unexpected(
      Error{ErrorKind::kLocked, "Directory '" + raft_dir + "' is already locked by another process"});
}

std::unexpected<Error> LockedElsewhere(const std::string& directory) {
  return std::unexpected(
      Error{ErrorKind::kLocked, "Directory '" + directory +
                                    "' is already locked by another process, on another machine that "
                                    "shares this file system or by a tool that reads the log"});
}

// Errors: kLocked when a log is open in `directory`.
Result CheckUnused(const std::string& directory) {
  const int fd = open((directory + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return {};
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  const bool used = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  close(fd);
  return used ? LockedElsewhere(directory) : Result();
}

// A databend-meta that runs holds this lock, which is of another kind than our own.
std::expected<int, Error> LockUpstream(const std::string& raft_dir) {
  const std::string log = DataPaths(Join(raft_dir, kCurrent)).log;
  const int fd = open((Exists(log, "LOCK") ? log + "/LOCK" : log).c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return FailedCall(errno, "open", log);
  if (flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
  close(fd);
  return std::unexpected(Error{ErrorKind::kLocked, "databend-meta still runs on the directory '" + raft_dir + "'"});
}

std::string LogOf(const std::string& raft_dir, std::string_view generation) {
  return DataPaths(Join(raft_dir, generation)).log;
}

// Everything that is done under the lock.
Result Prepare(const std::string& raft_dir, DataDir::Missing missing) {
  if (auto finished = FinishImport(raft_dir); !finished) return finished;
  if (auto checked = CheckWriter(raft_dir); !checked) return checked;
  const std::string meta_dir = Join(raft_dir, kCurrent);
  if (IsUpstream(meta_dir)) return {};
  if (!ReadVersion(meta_dir).empty()) return CreateDirectories(DataPaths(meta_dir).snapshot);
  if (missing == DataDir::Missing::kFail) {
    return std::unexpected(Error{ErrorKind::kNotFound, "there is no meta-service data in '" + raft_dir + "'"});
  }
  if (auto created = CreateLayout(meta_dir); !created) return created;
  return SyncPath(raft_dir);
}

}  // namespace

DataPaths::DataPaths(const std::string& meta_dir)
    : log(Join(Join(meta_dir, kVersion), "log")),
      state(Join(Join(meta_dir, kVersion), "state")),
      snapshot(Join(Join(meta_dir, kVersion), "snapshot")) {}

std::expected<void, Error> LogLock::Take(const std::string& directory, Missing missing) {
  Release();
  const std::string path = directory + "/LOCK";
  const bool creates = missing == Missing::kCreate;
  fd_ = open(path.c_str(), O_RDWR | O_CLOEXEC | (creates ? O_CREAT : 0), 0644);
  if (fd_ < 0) return !creates && (errno == ENOENT || errno == EROFS) ? Result() : FailedCall(errno, "open", path);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  if (fcntl(fd_, F_SETLK, &lock) == 0) return {};
  const int error = errno;
  Release();
  if (error == EACCES || error == EAGAIN) return LockedElsewhere(directory);
  return FailedCall(error, "lock", path);
}

void LogLock::Release() {
  if (fd_ >= 0) close(std::exchange(fd_, -1));
}

std::expected<std::unique_ptr<DataDir>, Error> DataDir::Open(const std::string& raft_dir, Missing missing) {
  if (missing == Missing::kCreate) {
    if (auto created = CreateDirectories(raft_dir); !created) return std::unexpected(created.error());
  } else if (!Exists(raft_dir)) {
    return std::unexpected(Error{ErrorKind::kNotFound, "there is no directory '" + raft_dir + "'"});
  }
  const auto fd = Lock(raft_dir);
  if (!fd) return std::unexpected(fd.error());
  std::unique_ptr<DataDir> dir(new DataDir(raft_dir, *fd));
  // An import elsewhere has one of these open.
  for (const std::string_view other : {kImporting, kReplaced}) {
    if (auto unused = CheckUnused(LogOf(raft_dir, other)); !unused) return std::unexpected(unused.error());
  }
  if (auto locked = dir->log_lock_.Take(dir->paths().log); !locked) return std::unexpected(locked.error());
  if (auto prepared = Prepare(raft_dir, missing); !prepared) return std::unexpected(prepared.error());
  // A finished import brought a log that was not there before.
  if (!dir->log_lock_.held()) {
    if (auto locked = dir->log_lock_.Take(dir->paths().log); !locked) return std::unexpected(locked.error());
  }
  if (!IsUpstream(Join(raft_dir, kCurrent))) return dir;
  const auto unused = LockUpstream(raft_dir);
  if (!unused) return std::unexpected(unused.error());
  dir->upstream_lock_ = *unused;
  dir->upstream_files_ = Join(raft_dir, NameForUpstream(raft_dir));
  return dir;
}

DataDir::DataDir(std::string raft_dir, int lock_fd)
    : raft_dir_(std::move(raft_dir)), lock_fd_(lock_fd), paths_(Join(raft_dir_, kCurrent)) {}

DataDir::~DataDir() {
  NoteConverted();
  close(lock_fd_);
}

void DataDir::NoteConverted() {
  if (upstream_lock_ >= 0) close(std::exchange(upstream_lock_, -1));
}

bool DataDir::IsEmpty() const { return io::IsEmpty(paths_.log) && io::IsEmpty(paths_.state); }

// RocksDB writes the file CURRENT last when it creates a database, as the log was before it had files of its own.
bool DataDir::HasStores() const {
  const bool has_log = HasFileNamed(paths_.log, "", kSegmentSuffix) || Exists(paths_.log, "CURRENT");
  return has_log && Exists(paths_.state, "CURRENT");
}

std::expected<std::unique_ptr<DataImport>, Error> DataDir::BeginImport() {
  if (auto removed = Remove(raft_dir_, kImporting); !removed) return std::unexpected(removed.error());
  std::unique_ptr<DataImport> import(new DataImport(raft_dir_, log_lock_));
  if (auto created = CreateLayout(Join(raft_dir_, kImporting)); !created) return std::unexpected(created.error());
  return import;
}

std::expected<void, Error> DataDir::Discard() {
  const auto empty = BeginImport();
  if (!empty) return std::unexpected(empty.error());
  return (*empty)->Commit();
}

DataImport::DataImport(std::string raft_dir, LogLock& log_lock)
    : raft_dir_(std::move(raft_dir)), log_lock_(log_lock), paths_(Join(raft_dir_, kImporting)) {}

DataImport::~DataImport() {
  if (committed_) return;
  // An error leaves the directory to the next Open, which removes it.
  static_cast<void>(Remove(raft_dir_, kImporting));
}

std::expected<void, Error> DataImport::Commit() {
  committed_ = true;
  // The stores synced their files; here the names on the way to them.
  for (const std::string& path : {paths_.log, paths_.state, paths_.snapshot, Join(raft_dir_, kImporting), raft_dir_}) {
    if (auto synced = SyncPath(path); !synced) return synced;
  }
  if (Exists(raft_dir_, kCurrent)) {
    if (auto renamed = Rename(raft_dir_, kCurrent, kReplaced); !renamed) return renamed;
  }
  if (auto renamed = Rename(raft_dir_, kImporting, kCurrent); !renamed) return renamed;
  // First the new lock: a file that is open can not go from a shared file system.
  if (auto locked = log_lock_.Take(LogOf(raft_dir_, kCurrent)); !locked) return locked;
  return Retire(raft_dir_);
}

void KeepReserve(const std::string& raft_dir) {
  const std::string path = raft_dir + "/" + std::string(kReserve);
  std::error_code error;
  if (fs::file_size(path, error) == kReserveBytes && !error) return;
  if (FreeDiskBytes(raft_dir).value_or(0) < 16 * kReserveBytes) return;
  const int fd = open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (fd < 0) return;
  const bool kept = posix_fallocate(fd, 0, static_cast<off_t>(kReserveBytes)) == 0;
  close(fd);
  if (!kept) fs::remove(path, error);
}

bool ReleaseReserve(const std::string& raft_dir, std::optional<std::uint64_t> free_bytes) {
  if (!free_bytes || *free_bytes >= kReserveBytes) return false;
  std::error_code error;
  return fs::remove(raft_dir + "/" + std::string(kReserve), error) && !error;
}

}  // namespace metasrv::io
