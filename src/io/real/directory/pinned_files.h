#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/file_system.h"

namespace metasrv::io {

// A file system wrapper that refuses changes below a pinned path once that path leads to a different directory, for
// example after a volume was mounted over it. The process holds its locks on open files, so they would not protect the
// new directory.
class PinnedFiles final : public FileSystem {
 public:
  explicit PinnedFiles(FileSystem& base) : base_(base) {}

  // Pins the directory that is at `path` now, if there is one. Requires: no other thread uses this object yet.
  [[nodiscard]] Result<void> Pin(const std::string& path);
  // Errors: kIo, if the innermost pinned directory that contains `path` was replaced.
  [[nodiscard]] Result<void> Check(const std::string& path) const;

  Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  Result<void> CreateDirectory(const std::string& path) override;
  Result<void> Rename(const std::string& from, const std::string& to) override;
  Result<void> Remove(const std::string& path) override;

  Result<FileInfo> Stat(const std::string& path, Links links) override { return base_.Stat(path, links); }
  Result<std::vector<std::string>> List(const std::string& path) override { return base_.List(path); }
  Result<std::string> ReadLink(const std::string& path) override { return base_.ReadLink(path); }
  Result<std::uint64_t> FreeBytes(const std::string& path) override { return base_.FreeBytes(path); }
  Result<bool> MayCreateIn(const std::string& path) override { return base_.MayCreateIn(path); }

 private:
  FileSystem& base_;
  std::map<std::string, std::unique_ptr<File>> pins_;
};

}  // namespace metasrv::io
