#pragma once

#include <memory>
#include <ostream>
#include <string>

#include "io/file_system.h"

namespace metasrv::ctl {

// A directory that is removed with the object. It is locked meanwhile, which tells it from one that a killed process
// has left behind.
class TempDirectory {
 public:
  // Removes such leftovers from `parent` first. `files` and `warnings` outlive the directory.
  [[nodiscard]] static io::Result<std::unique_ptr<TempDirectory>> Create(io::FileSystem& files,
                                                                         const std::string& parent,
                                                                         std::ostream& warnings);
  ~TempDirectory();
  TempDirectory(const TempDirectory&) = delete;
  TempDirectory& operator=(const TempDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  TempDirectory(io::FileSystem& files, std::string path, std::unique_ptr<io::File> lock, std::ostream& warnings);

  io::FileSystem& files_;
  const std::string path_;
  const std::unique_ptr<io::File> lock_;
  std::ostream& warnings_;
};

}  // namespace metasrv::ctl
