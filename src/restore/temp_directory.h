#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/optional_steps.h"
#include "stores/backend.h"

namespace metasrv::restore {

using Warn = std::function<void(const std::string& text)>;

// A temporary directory that the destructor removes. It stays locked until then, which distinguishes it from a
// directory that a killed process has left behind.
class TempDirectory {
 public:
  // Creates a directory in `parent`, after removing the leftovers of killed processes there. The programs' umask makes
  // the directory private.
  [[nodiscard]] static io::Result<std::unique_ptr<TempDirectory>> Create(const stores::Backend& backend,
                                                                         const std::string& parent, const Warn& warn);
  ~TempDirectory();
  TempDirectory(const TempDirectory&) = delete;
  TempDirectory& operator=(const TempDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  // Returns the file system to use below path(). Nothing there has to survive a power cut.
  [[nodiscard]] io::FileSystem& files() { return files_; }

 private:
  TempDirectory(io::FileSystem& files, std::string path, std::unique_ptr<io::File> lock, Warn warn);

  io::OptionalSyncs files_;
  const std::string path_;
  const std::unique_ptr<io::File> lock_;
  const Warn warn_;
};

}  // namespace metasrv::restore
