#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/file_system.h"
#include "io/stored_files.h"

namespace metasrv::stores {

// Gives read access to the files of a directory. A missing directory is treated as empty.
class RealFolder final : public io::StoredFolder {
 public:
  RealFolder(io::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  [[nodiscard]] io::Result<std::vector<std::string>> List() const override;
  [[nodiscard]] io::Result<std::shared_ptr<const io::StoredFile>> Open(const std::string& name) const override;

 private:
  io::FileSystem& files_;
  std::string path_;
};

// Returns a read-only view of the first `size` bytes of an open file.
[[nodiscard]] std::shared_ptr<const io::StoredFile> AsStoredFile(std::shared_ptr<const io::File> file, std::string path,
                                                                 std::uint64_t size);

}  // namespace metasrv::stores
