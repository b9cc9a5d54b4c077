#include "io/real/data_dir.h"

#include <cerrno>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/real/directory/sync.h"
#include "io/real/disk_space.h"

namespace metasrv::io {
namespace {

// `holder`: the error's text when another process has the lock.
Result<std::unique_ptr<File>> Locked(Result<std::unique_ptr<File>> file, std::string holder) {
  if (!file) return file;
  const auto locked = (*file)->TryLock(LockKind::kOpenFile);
  if (!locked) return LockFailed(locked.error());
  if (!*locked) return std::unexpected(Error{ErrorKind::kLocked, std::move(holder)});
  return file;
}

Result<void> RequireDirectory(FileSystem& files, const std::string& raft_dir) {
  ASSIGN_OR_RETURN(const auto exists, Exists(files, raft_dir));
  if (!exists) return std::unexpected(Error{ErrorKind::kNotFound, "there is no directory '" + raft_dir + "'"});
  return {};
}

}  // namespace

Result<std::unique_ptr<DataDir>> DataDir::Open(FileSystem& files, const std::string& raft_dir, Missing missing) {
  const auto there =
      missing == Missing::kCreate ? CreateDirectories(files, raft_dir) : RequireDirectory(files, raft_dir);
  if (!there) return std::unexpected(ExplainSpace(files, there.error(), ParentOf(raft_dir), kOpenBytes));
  // The lock is on the directory itself: it leaves no file behind, and an import cannot swap it away.
  ASSIGN_OR_RETURN(
      auto lock, Locked(files.Open(raft_dir, {}), "Directory '" + raft_dir + "' is already locked by another process"));
  ASSIGN_OR_RETURN(auto swap, DataSwap::In(files, raft_dir));
  std::unique_ptr<DataDir> dir(new DataDir(files, raft_dir, std::move(lock), std::move(swap)));
  RETURN_IF_ERROR(dir->Explained(dir->Prepare(missing)));
  return dir;
}

DataDir::DataDir(FileSystem& files, std::string raft_dir, std::unique_ptr<File> lock, DataSwap swap)
    : files_(files),
      raft_dir_(std::move(raft_dir)),
      lock_(std::move(lock)),
      swap_(std::move(swap)),
      paths_(JoinPath(raft_dir_, kMetaDirName)) {}

Result<void> DataDir::Prepare(Missing missing) {
  // An import on another machine has one of these open.
  for (const DataPaths& other : {swap_.importing(), swap_.replaced()}) {
    RETURN_IF_ERROR(LogLock::CheckUnused(files_, other.log));
  }
  RETURN_IF_ERROR(log_lock_.Take(files_, paths_.log));
  RETURN_IF_ERROR(swap_.Recover());
  ASSIGN_OR_RETURN(found_, DataSurvey::Of(files_, paths_));
  RETURN_IF_ERROR(found_.CheckWriter(raft_dir_));
  // A finished import brought a log that was not there before.
  if (!log_lock_.held()) RETURN_IF_ERROR(log_lock_.Take(files_, paths_.log));
  return found_.IsUpstream() ? LockUpstream() : CreateMissing(missing);
}

Result<void> DataDir::CreateMissing(Missing missing) {
  if (!found_.version.empty()) return CreateDirectories(files_, paths_.snapshot);
  if (missing == Missing::kCreate) return CreateLayout(files_, paths_);
  return std::unexpected(Error{ErrorKind::kNotFound, "there is no meta-service data in '" + raft_dir_ + "'"});
}

// A databend-meta that runs holds this lock, which is of another kind than our own. NFS grants it only with write
// access; a read-only volume only without.
Result<void> DataDir::LockUpstream() {
  const std::string path = JoinPath(paths_.log, kLogLockName);
  auto file = files_.Open(path, {.write = true});
  if (!file && file.error().code == ENOENT) file = files_.Open(paths_.log, {});
  if (!file && file.error().code == EROFS) file = files_.Open(path, {});
  ASSIGN_OR_RETURN(auto lock, Locked(std::move(file), "databend-meta still runs on the directory '" + raft_dir_ + "'"));
  ASSIGN_OR_RETURN(auto place, swap_.PlaceForUpstream());
  upstream_lock_ = std::move(lock);
  upstream_files_ = std::move(place);
  return {};
}

Result<void> DataDir::SyncFound() { return Explained(SyncDataDirectory(files_, paths_, found_)); }

Result<std::unique_ptr<DataImport>> DataDir::BeginImport() {
  std::unique_ptr<DataImport> import(new DataImport(*this));
  RETURN_IF_ERROR(Explained(swap_.Begin()));
  return import;
}

Result<void> DataDir::CommitImport() {
  RETURN_IF_ERROR(swap_.Commit());
  // First the new lock: a file that is open can not go from a shared file system.
  RETURN_IF_ERROR(log_lock_.Take(files_, paths_.log));
  RETURN_IF_ERROR(swap_.Retire());
  upstream_lock_.reset();
  return {};
}

Result<void> DataDir::Discard() {
  ASSIGN_OR_RETURN(const auto empty, BeginImport());
  return empty->Commit();
}

Result<void> DataDir::Explained(Result<void> result) const {
  return result ? result : std::unexpected(ExplainSpace(files_, result.error(), raft_dir_, kOpenBytes));
}

DataImport::DataImport(DataDir& directory) : directory_(directory), paths_(directory.swap_.importing()) {}

DataImport::~DataImport() {
  if (committed_) return;
  // An error leaves the directory to the next Open, which removes it.
  static_cast<void>(RemoveTree(directory_.files_, paths_.meta));
}

Result<void> DataImport::Commit() {
  committed_ = true;
  return directory_.Explained(directory_.CommitImport());
}

}  // namespace metasrv::io
