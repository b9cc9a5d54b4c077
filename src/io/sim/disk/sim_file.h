#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/sim/disk/sim_file_system.h"

namespace metasrv::io {

// An open file of a SimFileSystem. The file system must outlive every call.
class SimFile final : public File {
 public:
  SimFile(SimFileSystem& files, std::shared_ptr<SimInode> inode, std::string path, OpenMode mode);
  ~SimFile() override;
  SimFile(const SimFile&) = delete;
  SimFile& operator=(const SimFile&) = delete;

  [[nodiscard]] Result<std::size_t> ReadSome(std::uint64_t at, std::span<char> to) const override;
  [[nodiscard]] Result<std::size_t> WriteSome(std::uint64_t at, std::string_view bytes) override;
  [[nodiscard]] Result<std::uint64_t> Size() const override;
  [[nodiscard]] Result<void> Sync() override;
  [[nodiscard]] Result<void> DropCache() override;
  [[nodiscard]] Result<void> Allocate(std::uint64_t bytes) override;
  [[nodiscard]] Result<void> SetDirect(bool direct) override;
  [[nodiscard]] Result<bool> IsAt(const std::string& path) const override;
  [[nodiscard]] Result<void> CopyAccessFrom(const std::string& path) override;
  [[nodiscard]] Result<bool> TryLock(LockKind kind) override;
  [[nodiscard]] Result<bool> IsLockedByOtherProcess() const override;

 private:
  [[nodiscard]] CallFault Intercept(FileCall call) const { return files_.Intercept(call, path_, epoch_); }
  [[nodiscard]] std::unexpected<Error> Failed(int code, FileCall call) const;
  // Returns the injected error, if any, for a call that has no effect when it fails.
  [[nodiscard]] Result<void> Begin(FileCall call) const;
  [[nodiscard]] std::size_t DrawShortLength(std::size_t bytes) const;

  SimFileSystem& files_;
  const std::shared_ptr<SimInode> inode_;
  const std::string path_;
  const OpenMode mode_;
  const std::uint64_t epoch_;  // the SimFileSystem's process count when the file was opened
  bool is_direct_ = false;
};

}  // namespace metasrv::io
