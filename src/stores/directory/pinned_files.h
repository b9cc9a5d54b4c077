#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/file_system.h"

namespace metasrv::stores {

// A file system wrapper that refuses changes below a pinned path once that path leads to a different directory, for
// example after a volume was mounted over it. The process holds its locks on open files, so they would not protect the
// new directory.
class PinnedFiles final : public io::FileSystem {
 public:
  explicit PinnedFiles(io::FileSystem& base) : base_(base) {}

  // Pins the directory that is at `path` now, if there is one. Requires: no other thread uses this object yet.
  [[nodiscard]] io::Result<void> Pin(const std::string& path);
  // Errors: kIo, if the innermost pinned directory that contains `path` was replaced.
  [[nodiscard]] io::Result<void> Check(const std::string& path) const;

  io::Result<std::unique_ptr<io::File>> Open(const std::string& path, io::OpenMode mode) override;
  io::Result<void> CreateDirectory(const std::string& path) override;
  io::Result<void> Rename(const std::string& from, const std::string& to) override;
  io::Result<void> Remove(const std::string& path) override;

  io::Result<io::FileInfo> Stat(const std::string& path, io::Links links) override { return base_.Stat(path, links); }
  io::Result<std::vector<std::string>> List(const std::string& path) override { return base_.List(path); }
  io::Result<std::string> ReadLink(const std::string& path) override { return base_.ReadLink(path); }
  io::Result<std::uint64_t> FreeBytes(const std::string& path) override { return base_.FreeBytes(path); }
  io::Result<bool> MayCreateIn(const std::string& path) override { return base_.MayCreateIn(path); }

 private:
  io::FileSystem& base_;
  std::map<std::string, std::unique_ptr<io::File>> pins_;
};

}  // namespace metasrv::stores
