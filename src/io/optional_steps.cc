#include "io/optional_steps.h"

#include <algorithm>
#include <cerrno>
#include <initializer_list>
#include <utility>

#include "common/result.h"
#include "io/files.h"

namespace metasrv::io {
namespace {

class OptionallySyncedFile final : public File {
 public:
  OptionallySyncedFile(std::unique_ptr<File> base, OptionalStep sync) : base_(std::move(base)), sync_(sync) {}

  Result<void> Sync() override { return UnlessMissing(sync_, base_->Sync()); }

  Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const override { return base_->ReadSome(at, to); }
  Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) override {
    return base_->WriteSome(at, bytes);
  }
  Result<std::uint64_t> Size() const override { return base_->Size(); }
  Result<void> DropCache() override { return base_->DropCache(); }
  Result<void> Allocate(std::uint64_t bytes) override { return base_->Allocate(bytes); }
  Result<void> SetDirect(bool direct) override { return base_->SetDirect(direct); }
  Result<bool> IsAt(const std::string& path) const override { return base_->IsAt(path); }
  Result<void> CopyAccessFrom(const std::string& path) override { return base_->CopyAccessFrom(path); }
  Result<bool> TryLock(LockKind kind) override { return base_->TryLock(kind); }
  Result<bool> IsLockedByOtherProcess() const override { return base_->IsLockedByOtherProcess(); }

 private:
  const std::unique_ptr<File> base_;
  const OptionalStep sync_;
};

}  // namespace

bool IsMissing(OptionalStep step, const Error& error) {
  const auto is_one_of = [&error](std::initializer_list<int> codes) {
    return std::ranges::contains(codes, error.code);
  };
  // File systems differ in how they say that they do not know a call.
  if (is_one_of({ENOSYS, EOPNOTSUPP, EINVAL})) return true;
  switch (step) {
    // Any other error of this step may mean that written bytes are lost.
    case OptionalStep::kSyncFile: return false;
    // A user who may only put files into a directory cannot open it.
    case OptionalStep::kSyncDirectory: return is_one_of({EBADF, EACCES, EPERM});
    case OptionalStep::kLock: return is_one_of({ENOLCK, EBADF, EACCES, EPERM});
    // The target may also be a mount of its own in a container, or belong to another user in /tmp.
    case OptionalStep::kRename: return is_one_of({EBUSY, EXDEV, EEXIST, EACCES, EPERM});
    case OptionalStep::kRewrite: return is_one_of({ESPIPE, EACCES, EPERM});
    case OptionalStep::kSecondFile: return is_one_of({EROFS, ENAMETOOLONG, EACCES, EPERM});
  }
  std::unreachable();
}

Result<void> UnlessMissing(OptionalStep step, Result<void> result) {
  return !result && IsMissing(step, result.error()) ? Result<void>() : std::move(result);
}

Result<void> SyncDirectoryIfPossible(FileSystem& files, const std::string& path) {
  return UnlessMissing(OptionalStep::kSyncDirectory, SyncPath(files, path));
}

Result<bool> TryLockIfPossible(File& file) {
  auto is_locked = file.TryLock(LockKind::kOpenFile);
  return !is_locked && IsMissing(OptionalStep::kLock, is_locked.error()) ? true : std::move(is_locked);
}

bool CanHoldStore(FileSystem& files, const std::string& path) {
  const std::string renamed = path + ".renamed";
  auto file = files.Open(path, {.write = true, .create = true});
  if (!file) return false;
  const bool has_locks = (*file)->TryLock(LockKind::kProcess).has_value();
  file->reset();
  const bool has_rename = files.Rename(path, renamed).has_value();
  return files.Remove(has_rename ? renamed : path).has_value() && has_locks && has_rename;
}

// A directory can only be opened for reading.
Result<std::unique_ptr<File>> OptionalSyncs::Open(const std::string& path, OpenMode mode) {
  ASSIGN_OR_RETURN(auto file, base_.Open(path, mode));
  return std::make_unique<OptionallySyncedFile>(std::move(file),
                                                mode.write ? OptionalStep::kSyncFile : OptionalStep::kSyncDirectory);
}

}  // namespace metasrv::io
