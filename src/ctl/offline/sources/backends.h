#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "ctl/offline/sources/offline.h"
#include "io/object_store.h"
#include "stores/backend.h"

namespace metasrv::ctl {

// The dependencies that the program or the simulator injects into the offline commands, which know neither S3 nor
// RocksDB.
struct Backends {
  OpenDirectory open_directory;
  // The storage for the temporary states of a replay.
  stores::Backend scratch;
  // Errors do not repeat the URL, which may contain a secret. A URL that opens successfully contains none.
  std::function<std::expected<std::unique_ptr<io::ObjectStore>, std::string>(const std::string& url, io::ObjectAccess)>
      open_store;
  std::function<void(Duration span)> sleep;
};

}  // namespace metasrv::ctl
