#include "io/sim/disk/sim_file.h"

#include <cerrno>
#include <utility>

#include "common/result.h"

namespace metasrv::io {

SimFile::SimFile(SimFileSystem& files, std::shared_ptr<SimInode> inode, std::string path, OpenMode mode)
    : files_(files), inode_(std::move(inode)), path_(std::move(path)), mode_(mode), epoch_(files.epoch_) {}

SimFile::~SimFile() {
  if (inode_->flock_holder == this) inode_->flock_holder = nullptr;
}

std::unexpected<Error> SimFile::Failed(int code, FileCall call) const {
  return FailedCall(code, ToString(call), path_);
}

Result<void> SimFile::Begin(FileCall call) const {
  const int error = Intercept(call).error;
  return error == 0 ? Result<void>() : Failed(error, call);
}

std::size_t SimFile::DrawShortLength(std::size_t bytes) const {
  const std::size_t unit = is_direct_ ? files_.traits_.direct_alignment : 1;
  return bytes <= unit ? bytes : files_.prng_.Between(1, bytes / unit - 1) * unit;
}

Result<std::size_t> SimFile::ReadSome(std::uint64_t at, std::span<char> to) const {
  const CallFault fault = Intercept(FileCall::kRead);
  if (fault.error != 0) return Failed(fault.error, FileCall::kRead);
  if (inode_->kind == FileKind::kDirectory) return Failed(EISDIR, FileCall::kRead);
  if (mode_.write && mode_.sequential) return Failed(EBADF, FileCall::kRead);
  return inode_->data.Read(at, fault.is_short ? to.first(DrawShortLength(to.size())) : to);
}

Result<std::size_t> SimFile::WriteSome(std::uint64_t at, std::string_view bytes) {
  if (files_.is_halted_ || epoch_ != files_.epoch_) return Failed(EIO, FileCall::kWrite);
  if (!mode_.write) return Failed(EBADF, FileCall::kWrite);
  const std::uint64_t alignment = files_.traits_.direct_alignment;
  if (is_direct_ && (at % alignment != 0 || bytes.size() % alignment != 0)) return Failed(EINVAL, FileCall::kWrite);
  const CallFault fault = Intercept(FileCall::kWrite);
  // The page cache takes whole pages, so a short write ends at a sector boundary.
  const std::size_t part = fault.is_short ? DrawShortLength(bytes.size()) : bytes.size();
  const std::size_t excess = (at + part) % SimFileData::kSectorBytes;
  if (part < bytes.size() && part > excess) bytes = bytes.substr(0, part - excess);
  SimFileData& data = inode_->data;
  data.Write(at, bytes);
  if (fault.error != 0 && !fault.halts) {
    data.FailSync(files_.prng_);
    if (is_direct_) data.DropCache();
  }
  if (fault.error != 0) return Failed(fault.error, FileCall::kWrite);
  if (mode_.sync_writes) data.SyncRange(at, at + bytes.size());
  return bytes.size();
}

Result<std::uint64_t> SimFile::Size() const {
  RETURN_IF_ERROR(Begin(FileCall::kSize));
  return inode_->data.size();
}

Result<void> SimFile::Sync() {
  if (auto begun = Begin(FileCall::kSync); !begun) {
    if (!files_.is_halted_ && epoch_ == files_.epoch_) inode_->data.FailSync(files_.prng_);
    return begun;
  }
  inode_->data.Sync();
  inode_->SyncEntries();
  return {};
}

Result<void> SimFile::DropCache() {
  auto begun = Begin(FileCall::kDropCache);
  if (begun) inode_->data.DropCache();
  return begun;
}

Result<void> SimFile::Allocate(std::uint64_t bytes) {
  if (auto begun = Begin(FileCall::kAllocate); !begun) return begun;
  if (!mode_.write) return Failed(EBADF, FileCall::kAllocate);
  if (!files_.traits_.allocates) return Failed(EOPNOTSUPP, FileCall::kAllocate);
  inode_->data.Extend(bytes);
  return {};
}

Result<void> SimFile::SetDirect(bool direct) {
  if (auto begun = Begin(FileCall::kSetDirect); !begun) return begun;
  if (direct && files_.traits_.direct_alignment == 0) return Failed(EINVAL, FileCall::kSetDirect);
  is_direct_ = direct;
  return {};
}

Result<bool> SimFile::IsAt(const std::string& path) const {
  RETURN_IF_ERROR(Begin(FileCall::kStat));
  const auto resolved = files_.Resolve(path, Links::kFollow);
  if (!resolved && resolved.error() != ENOENT) return FailedCall(resolved.error(), "stat", path);
  return resolved && resolved->inode == inode_;
}

// Simulated files have no owners and no permissions.
Result<void> SimFile::CopyAccessFrom(const std::string& path) {
  const auto model = files_.FindPresent(FileCall::kStat, path, Links::kFollow);
  return model ? Result<void>() : std::unexpected(model.error());
}

// Only one process runs at a time, so only kOpenFile locks can conflict.
Result<bool> SimFile::TryLock(LockKind kind) {
  RETURN_IF_ERROR(Begin(FileCall::kLock));
  if (kind == LockKind::kProcess) return mode_.write ? Result<bool>(true) : Failed(EBADF, FileCall::kLock);
  const auto* holder = static_cast<const SimFile*>(inode_->flock_holder);
  if (holder != nullptr && holder != this && holder->epoch_ == epoch_) return false;
  inode_->flock_holder = this;
  return true;
}

Result<bool> SimFile::IsLockedByOtherProcess() const {
  RETURN_IF_ERROR(Begin(FileCall::kLock));
  return false;
}

}  // namespace metasrv::io
