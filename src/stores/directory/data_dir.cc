#include "stores/directory/data_dir.h"

#include <cerrno>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/temporary_paths.h"
#include "stores/directory/sync.h"
#include "stores/disk_space.h"

namespace metasrv::stores {
namespace {

// `holder`: the error's text when another process has the lock.
io::Result<std::unique_ptr<io::File>> Locked(io::Result<std::unique_ptr<io::File>> file, std::string holder) {
  if (!file) return file;
  const auto locked = (*file)->TryLock(io::LockKind::kOpenFile);
  if (!locked) return LockFailed(locked.error());
  if (!*locked) return std::unexpected(io::Error{io::ErrorKind::kLocked, std::move(holder)});
  return file;
}

io::Result<void> RequireDirectory(io::FileSystem& files, const std::string& raft_dir) {
  const auto exists = io::Exists(files, raft_dir);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return std::unexpected(io::Error{io::ErrorKind::kNotFound, "there is no directory '" + raft_dir + "'"});
  return {};
}

}  // namespace

io::Result<std::unique_ptr<DataDir>> DataDir::Open(io::FileSystem& files, const std::string& raft_dir,
                                                   Missing missing) {
  const auto there =
      missing == Missing::kCreate ? io::CreateDirectories(files, raft_dir) : RequireDirectory(files, raft_dir);
  if (!there) return std::unexpected(ExplainSpace(files, there.error(), io::ParentOf(raft_dir), kOpenBytes));
  // The lock is on the directory itself: it leaves no file behind, and an import cannot swap it away.
  auto lock = Locked(files.Open(raft_dir, {}), "Directory '" + raft_dir + "' is already locked by another process");
  if (!lock) return std::unexpected(lock.error());
  // A df_meta that a node has set aside can be read where it is.
  ASSIGN_OR_RETURN(const bool is_damaged_meta, io::Exists(files, io::JoinPath(raft_dir, kCorruptionMarkerName)));
  const DataPaths paths(is_damaged_meta && missing != Missing::kCreate ? raft_dir
                                                                       : io::JoinPath(raft_dir, kMetaDirName));
  auto swap = DataSwap::Of(files, paths.meta);
  if (!swap) return std::unexpected(swap.error());
  std::unique_ptr<DataDir> dir(new DataDir(files, raft_dir, paths, *std::move(lock), *std::move(swap)));
  if (auto prepared = dir->Explained(dir->Prepare(missing)); !prepared) return std::unexpected(prepared.error());
  return dir;
}

DataDir::DataDir(io::FileSystem& files, std::string raft_dir, DataPaths paths, std::unique_ptr<io::File> lock,
                 DataSwap swap)
    : files_(files),
      raft_dir_(std::move(raft_dir)),
      lock_(std::move(lock)),
      swap_(std::move(swap)),
      paths_(std::move(paths)) {}

io::Result<void> DataDir::Prepare(Missing missing) {
  // An import on another machine has one of these open.
  for (const DataPaths& other : {swap_.importing(), swap_.replaced()}) {
    if (auto unused = LogLock::CheckUnused(files_, other.log); !unused) return unused;
  }
  if (auto locked = log_lock_.Take(files_, paths_.log); !locked) return locked;
  ASSIGN_OR_RETURN(const bool is_sealed, swap_.IsSealed());
  if (is_sealed) log_lock_ = {};  // a file that is open cannot be removed from a shared file system
  if (auto recovered = swap_.Recover(); !recovered) return recovered;
  auto survey = DataListing::Of(files_, paths_);
  if (!survey) return std::unexpected(survey.error());
  found_ = *std::move(survey);
  if (auto checked = found_.CheckWriter(raft_dir_); !checked) return checked;
  // A finished import brought a log that was not there before.
  if (!log_lock_.held()) {
    if (auto locked = log_lock_.Take(files_, paths_.log); !locked) return locked;
  }
  return found_.IsUpstream() ? LockUpstream() : CreateMissing(missing);
}

io::Result<void> DataDir::CreateMissing(Missing missing) {
  if (!found_.version.empty()) return io::CreateDirectories(files_, paths_.snapshot);
  if (missing == Missing::kCreate) return CreateLayout(files_, paths_);
  return std::unexpected(io::Error{io::ErrorKind::kNotFound, "there is no meta-service data in '" + raft_dir_ + "'"});
}

// A databend-meta that runs holds this lock, which is of another kind than our own. NFS grants it only with write
// access; a read-only volume only without.
io::Result<void> DataDir::LockUpstream() {
  const std::string path = io::JoinPath(paths_.log, kLogLockName);
  auto file = files_.Open(path, {.write = true});
  if (!file && file.error().code == ENOENT) file = files_.Open(paths_.log, {});
  if (!file && file.error().code == EROFS) file = files_.Open(path, {});
  auto lock = Locked(std::move(file), "upstream's databend-meta still runs on the directory '" + raft_dir_ + "'");
  if (!lock) return std::unexpected(lock.error());
  upstream_lock_ = *std::move(lock);
  return {};
}

io::Result<void> DataDir::SyncFound() {
  if (found_.has_lost_marker) RETURN_IF_ERROR(Explained(CreateLayout(files_, paths_)));
  return Explained(SyncDataDirectory(files_, paths_, found_));
}

io::Result<std::unique_ptr<DataImport>> DataDir::BeginImport() {
  std::unique_ptr<DataImport> import(new DataImport(*this));
  if (auto begun = Explained(swap_.Begin(DataSwap::Scope::kDirectory)); !begun) return std::unexpected(begun.error());
  return import;
}

io::Result<void> DataDir::CommitImport() {
  if (auto swapped = swap_.Commit(DataSwap::Scope::kDirectory); !swapped) return swapped;
  // First the new lock: a file that is open can not go from a shared file system.
  if (auto locked = log_lock_.Take(files_, paths_.log); !locked) return locked;
  if (auto retired = swap_.Retire(); !retired) return retired;
  upstream_lock_.reset();
  return {};
}

io::Result<void> DataDir::Explained(io::Result<void> result) const {
  return result ? result : std::unexpected(ExplainSpace(files_, result.error(), raft_dir_, kOpenBytes));
}

DataImport::DataImport(DataDir& directory) : directory_(directory), paths_(directory.swap_.importing()) {
  io::AddTemporaryPath(paths_.meta);
}

DataImport::~DataImport() {
  if (committed_) return;
  // An error leaves the directory to the next Open, which removes it.
  static_cast<void>(io::RemoveTree(directory_.files_, paths_.meta));
  io::ForgetTemporaryPath(paths_.meta);
}

io::Result<void> DataImport::Commit() {
  io::ForgetTemporaryPath(paths_.meta);
  committed_ = true;
  return directory_.Explained(directory_.CommitImport());
}

io::Result<void> DataImport::Seal() {
  io::ForgetTemporaryPath(paths_.meta);
  committed_ = true;
  return directory_.Explained(directory_.swap_.Seal());
}

}  // namespace metasrv::stores
