#pragma once

#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"
#include "io/file_system.h"

namespace metasrv::test {

// A step of safe writing that a share may lack, and the errno with which it says so.
struct Lack {
  enum class Step : std::uint8_t { kMode, kRename, kLock, kFileSync, kDirectorySync, kRewrite, kRemove, kFreeBytes };
  Step step;
  int code;
  const char* name;

  friend void PrintTo(const Lack& lack, std::ostream* out) { *out << lack.name << "/" << lack.code; }
};

inline constexpr auto kLacks = std::to_array<Lack>({
    {Lack::Step::kMode, EPERM, "mode"},
    {Lack::Step::kMode, EIO, "mode"},
    {Lack::Step::kRename, ENOSYS, "rename"},
    {Lack::Step::kRename, EPERM, "rename"},
    {Lack::Step::kLock, ENOLCK, "lock"},
    {Lack::Step::kLock, EOPNOTSUPP, "lock"},
    {Lack::Step::kFileSync, ENOSYS, "file sync"},
    {Lack::Step::kDirectorySync, EINVAL, "directory sync"},
    {Lack::Step::kDirectorySync, EACCES, "directory sync"},
    {Lack::Step::kRewrite, EINVAL, "rewrite"},
    {Lack::Step::kRemove, EPERM, "remove"},
    {Lack::Step::kFreeBytes, ENOSYS, "free bytes"},
});

// Wraps a file system, which then lacks some steps below /share. Like a mounted bucket, it gives up an open file after
// a refused rewrite.
class Share final : public io::FileSystem {
 public:
  Share(io::FileSystem& base, std::vector<Lack> lacks) : base_(base), lacks_(std::move(lacks)) {}

  io::Result<std::unique_ptr<io::File>> Open(const std::string& path, io::OpenMode mode) override {
    ASSIGN_OR_RETURN(auto file, base_.Open(path, mode));
    return std::make_unique<SharedFile>(*this, path, std::move(file), mode.write);
  }
  io::Result<void> Rename(const std::string& from, const std::string& to) override {
    RETURN_IF_ERROR(Check(Step::kRename, from));
    return base_.Rename(from, to);
  }
  io::Result<void> Remove(const std::string& path) override {
    RETURN_IF_ERROR(Check(Step::kRemove, path));
    return base_.Remove(path);
  }
  io::Result<std::uint64_t> FreeBytes(const std::string& path) override {
    RETURN_IF_ERROR(Check(Step::kFreeBytes, path));
    return base_.FreeBytes(path);
  }
  io::Result<io::FileInfo> Stat(const std::string& path, io::Links links) override { return base_.Stat(path, links); }
  io::Result<std::vector<std::string>> List(const std::string& path) override { return base_.List(path); }
  io::Result<std::string> ReadLink(const std::string& path) override { return base_.ReadLink(path); }
  io::Result<bool> MayCreateIn(const std::string& path) override { return base_.MayCreateIn(path); }
  io::Result<void> CreateDirectory(const std::string& path) override { return base_.CreateDirectory(path); }

 private:
  using Step = Lack::Step;

  class SharedFile final : public io::File {
   public:
    SharedFile(const Share& share, std::string path, std::unique_ptr<io::File> base, bool writes)
        : share_(share), path_(std::move(path)), base_(std::move(base)), writes_(writes) {}

    io::Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) override {
      if (is_given_up_ || at != end_) {
        const auto allowed = share_.Check(Step::kRewrite, path_);
        is_given_up_ = !allowed;
        RETURN_IF_ERROR(allowed);
      }
      ASSIGN_OR_RETURN(const auto count, base_->WriteSome(at, bytes));
      end_ = at + count;
      return count;
    }
    io::Result<void> Sync() override {
      RETURN_IF_ERROR(share_.Check(writes_ ? Step::kFileSync : Step::kDirectorySync, path_));
      return base_->Sync();
    }
    io::Result<void> CopyAccessFrom(const std::string& path) override {
      RETURN_IF_ERROR(share_.Check(Step::kMode, path_));
      return base_->CopyAccessFrom(path);
    }
    io::Result<bool> TryLock(io::LockKind kind) override {
      RETURN_IF_ERROR(share_.Check(Step::kLock, path_));
      return base_->TryLock(kind);
    }
    [[nodiscard]] io::Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const override {
      return base_->ReadSome(at, to);
    }
    [[nodiscard]] io::Result<std::uint64_t> Size() const override { return base_->Size(); }
    io::Result<void> DropCache() override { return base_->DropCache(); }
    io::Result<void> Allocate(std::uint64_t bytes) override { return base_->Allocate(bytes); }
    io::Result<void> SetDirect(bool direct) override { return base_->SetDirect(direct); }
    [[nodiscard]] io::Result<bool> IsAt(const std::string& path) const override { return base_->IsAt(path); }
    [[nodiscard]] io::Result<bool> IsLockedByOtherProcess() const override { return base_->IsLockedByOtherProcess(); }

   private:
    const Share& share_;
    const std::string path_;
    const std::unique_ptr<io::File> base_;
    const bool writes_;
    std::uint64_t end_ = 0;
    bool is_given_up_ = false;
  };

  [[nodiscard]] io::Result<void> Check(Step step, const std::string& path) const {
    for (const Lack& lack : lacks_) {
      if (lack.step == step && path.starts_with("/share")) return io::FailedCall(lack.code, lack.name, path);
    }
    return {};
  }

  io::FileSystem& base_;
  const std::vector<Lack> lacks_;
};

// Returns each lack alone, and last all of them together, without those of `needed` steps.
inline std::vector<std::vector<Lack>> EachLackAndAll(const std::set<Lack::Step>& needed = {}) {
  std::vector<std::vector<Lack>> shares;
  std::vector<Lack> all;
  for (const Lack& lack : kLacks) {
    if (!needed.contains(lack.step)) shares.push_back({all.emplace_back(lack)});
  }
  shares.push_back(all);
  return shares;
}

}  // namespace metasrv::test
