#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "io/error.h"

namespace metasrv::io {

// A read-only file that does not change while it is read. Thread-safe.
class StoredFile {
 public:
  virtual ~StoredFile() = default;
  [[nodiscard]] virtual std::uint64_t size() const = 0;
  // Reads `bytes` bytes at offset `at`. Requires: the range lies within the file. Errors: kIo.
  [[nodiscard]] virtual std::expected<std::string, Error> Read(std::uint64_t at, std::size_t bytes) const = 0;
};

// Read-only access to the files of one directory.
class StoredFolder {
 public:
  virtual ~StoredFolder() = default;
  // Returns the file names in no particular order. Errors: kIo.
  [[nodiscard]] virtual std::expected<std::vector<std::string>, Error> List() const = 0;
  // Errors: kIo.
  [[nodiscard]] virtual std::expected<std::shared_ptr<const StoredFile>, Error> Open(const std::string& name) const = 0;
};

}  // namespace metasrv::io
