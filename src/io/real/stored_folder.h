#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "io/stored_files.h"

namespace metasrv::io {

// A directory on a real file system, to be read. One that does not exist has no files.
class RealFolder final : public StoredFolder {
 public:
  explicit RealFolder(std::string path) : path_(std::move(path)) {}
  [[nodiscard]] std::expected<std::vector<std::string>, Error> List() const override;
  [[nodiscard]] std::expected<std::shared_ptr<const StoredFile>, Error> Open(const std::string& name) const override;

 private:
  std::string path_;
};

}  // namespace metasrv::io
