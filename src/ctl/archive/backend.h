#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "io/error.h"
#include "io/object_store.h"
#include "sm/store.h"

namespace metasrv::ctl {

// A state store on a disk, without a log, for a replay.
class ScratchStore {
 public:
  virtual ~ScratchStore() = default;
  [[nodiscard]] virtual sm::Store& store() = 0;
  // Runs the store's completions: those that are ready, and more until `is_done` holds.
  virtual void WaitUntil(const std::function<bool()>& is_done) = 0;
  // Requires: a write has failed.
  [[nodiscard]] virtual io::Error failure() const = 0;
};

// What the commands that read an archive need from the program: this layer knows neither S3 nor RocksDB.
struct ArchiveBackend {
  // For reading. Errors do not repeat the URL, which may hold a secret; one that opens holds none.
  std::function<std::expected<std::unique_ptr<io::ObjectStore>, std::string>(const std::string& url)> open_store;
  // `directory` is empty.
  std::function<io::Result<std::unique_ptr<ScratchStore>>(const std::string& directory)> open_scratch;
};

}  // namespace metasrv::ctl
