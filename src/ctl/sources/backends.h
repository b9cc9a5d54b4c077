#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "ctl/sources/offline.h"
#include "io/object_store.h"
#include "stores/backend.h"

namespace metasrv::ctl {

// What the offline commands need from the program or the simulator: this layer knows neither S3 nor RocksDB.
struct Backends {
  OpenDirectory open_directory;
  // For temporary states.
  stores::Backend scratch;
  // The same with small buffers, for a command whose memory must not grow with its input.
  stores::Backend small_scratch;
  // Errors do not repeat the URL, which may hold a secret; one that opens holds none.
  std::function<std::expected<std::unique_ptr<io::ObjectStore>, std::string>(const std::string& url, io::ObjectAccess)>
      open_store;
  std::function<void(Duration span)> sleep;
};

}  // namespace metasrv::ctl
