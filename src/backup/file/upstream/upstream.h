#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "backup/file/upstream/read_failure.h"
#include "io/log_store.h"
#include "io/stored_files.h"
#include "sm/store.h"

namespace metasrv::backup {

// What databend-meta has left in a data directory (data version V004), read in place: what an export needs.
struct UpstreamData {
  io::LogContents log;  // without its entries
  std::unique_ptr<io::EntryCursor> entries;
  std::shared_ptr<const sm::Reader> state;
  std::uint64_t count = 0;  // of entries and rows
  std::uint64_t bytes = 0;  // of the files that were read
  std::string unfinished;   // what a crash has left, for people; empty: nothing
};

// Reads all of it, so that what comes later can be relied on. `log` and `snapshots` are the two directories of its
// files. Errors: kIo; kCorrupt and kIncompatible with file, place and reason.
[[nodiscard]] std::expected<UpstreamData, io::Error> ReadUpstream(const io::StoredFolder& log,
                                                                  const io::StoredFolder& snapshots,
                                                                  const OnReadFailure& on_failure);

}  // namespace metasrv::backup
