#include "tests/support/faulty_files.h"

#include <cerrno>

namespace metasrv::test {

using io::FileCall;
using io::Result;

class FaultyFiles::FaultyFile final : public io::File {
 public:
  FaultyFile(FaultyFiles& files, std::string path, std::unique_ptr<io::File> inner)
      : files_(files), path_(std::move(path)), inner_(std::move(inner)) {}

  [[nodiscard]] Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const override {
    return files_.UnlessFaulted(FileCall::kRead, path_, [&] { return inner_->ReadSome(at, to); });
  }
  Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) override {
    return files_.UnlessFaulted(FileCall::kWrite, path_, [&] { return inner_->WriteSome(at, bytes); });
  }
  [[nodiscard]] Result<std::uint64_t> Size() const override {
    return files_.UnlessFaulted(FileCall::kSize, path_, [&] { return inner_->Size(); });
  }
  Result<void> Sync() override {
    return files_.UnlessFaulted(FileCall::kSync, path_, [&] { return inner_->Sync(); });
  }
  Result<void> DropCache() override {
    return files_.UnlessFaulted(FileCall::kDropCache, path_, [&] { return inner_->DropCache(); });
  }
  Result<void> Allocate(std::uint64_t bytes) override {
    return files_.UnlessFaulted(FileCall::kAllocate, path_, [&] { return inner_->Allocate(bytes); });
  }
  Result<void> SetDirect(bool direct) override {
    return files_.UnlessFaulted(FileCall::kSetDirect, path_, [&] { return inner_->SetDirect(direct); });
  }
  [[nodiscard]] Result<bool> IsAt(const std::string& path) const override {
    return files_.UnlessFaulted(FileCall::kStat, path, [&] { return inner_->IsAt(path); });
  }
  Result<void> CopyAccessFrom(const std::string& path) override {
    return files_.UnlessFaulted(FileCall::kStat, path, [&] { return inner_->CopyAccessFrom(path); });
  }
  Result<bool> TryLock(io::LockKind kind) override {
    return files_.UnlessFaulted(FileCall::kLock, path_, [&] { return inner_->TryLock(kind); });
  }
  [[nodiscard]] Result<bool> IsLockedByOtherProcess() const override {
    return files_.UnlessFaulted(FileCall::kLock, path_, [&] { return inner_->IsLockedByOtherProcess(); });
  }

 private:
  FaultyFiles& files_;
  const std::string path_;
  const std::unique_ptr<io::File> inner_;
};

void FaultyFiles::SetInterceptor(io::SimFileSystem::Interceptor interceptor) {
  const std::lock_guard lock(mutex_);
  interceptor_ = std::move(interceptor);
  is_halted_ = false;
}

void FaultyFiles::SetFreeBytes(std::optional<std::uint64_t> bytes) {
  const std::lock_guard lock(mutex_);
  free_bytes_ = bytes;
}

int FaultyFiles::ErrorOf(FileCall call, const std::string& path) {
  const std::lock_guard lock(mutex_);
  const io::CallFault fault = interceptor_ && !is_halted_ ? interceptor_(call, path) : io::CallFault();
  is_halted_ |= fault.halts;
  return is_halted_ ? EIO : fault.error;
}

Result<std::unique_ptr<io::File>> FaultyFiles::Open(const std::string& path, io::OpenMode mode) {
  auto file = UnlessFaulted(FileCall::kOpen, path, [&] { return inner_.Open(path, mode); });
  if (!file) return file;
  return std::make_unique<FaultyFile>(*this, path, *std::move(file));
}

Result<io::FileInfo> FaultyFiles::Stat(const std::string& path, io::Links links) {
  return UnlessFaulted(FileCall::kStat, path, [&] { return inner_.Stat(path, links); });
}

Result<std::vector<std::string>> FaultyFiles::List(const std::string& path) {
  return UnlessFaulted(FileCall::kList, path, [&] { return inner_.List(path); });
}

Result<std::string> FaultyFiles::ReadLink(const std::string& path) {
  return UnlessFaulted(FileCall::kReadLink, path, [&] { return inner_.ReadLink(path); });
}

Result<std::uint64_t> FaultyFiles::FreeBytes(const std::string& path) {
  const auto free = UnlessFaulted(FileCall::kFreeBytes, path, [&] { return inner_.FreeBytes(path); });
  const std::lock_guard lock(mutex_);
  return free && free_bytes_ ? *free_bytes_ : free;
}

Result<bool> FaultyFiles::MayCreateIn(const std::string& path) {
  return UnlessFaulted(FileCall::kStat, path, [&] { return inner_.MayCreateIn(path); });
}

Result<void> FaultyFiles::CreateDirectory(const std::string& path) {
  return UnlessFaulted(FileCall::kCreateDirectory, path, [&] { return inner_.CreateDirectory(path); });
}

Result<void> FaultyFiles::Rename(const std::string& from, const std::string& to) {
  return UnlessFaulted(FileCall::kRename, from, [&] { return inner_.Rename(from, to); });
}

Result<void> FaultyFiles::Remove(const std::string& path) {
  return UnlessFaulted(FileCall::kRemove, path, [&] { return inner_.Remove(path); });
}

io::SimFileSystem::Interceptor AtCall(std::uint64_t number, io::CallFault fault, bool& has_struck) {
  has_struck = false;
  return [number, fault, &has_struck, count = std::uint64_t{0}](FileCall, const std::string&) mutable {
    if (count++ != number) return io::CallFault();
    has_struck = true;
    return fault;
  };
}

}  // namespace metasrv::test
