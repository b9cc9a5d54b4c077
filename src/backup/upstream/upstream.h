#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "backup/upstream/read_failure.h"
#include "io/log_store.h"
#include "io/stored_files.h"
#include "sm/store.h"

namespace metasrv::backup {

// The contents of an upstream data directory (data version V004), read in place, in the form that an export needs.
struct UpstreamData {
  io::LogContents log;  // the log's metadata, without its entries
  std::unique_ptr<io::EntryCursor> entries;
  std::shared_ptr<const sm::Reader> state;
  std::uint64_t count = 0;  // the number of entries and rows
  std::uint64_t bytes = 0;  // the total size of the files that were read
  std::string unfinished;   // describes a torn record that a crash has left, for the operator; empty if none
};

// Reads and verifies all files first, so that later scans can rely on them. `log` and `snapshots` are upstream's two
// directories. Errors: kIo; kCorrupt or kIncompatible with the file, the location and the reason.
[[nodiscard]] std::expected<UpstreamData, io::Error> ReadUpstream(const io::StoredFolder& log,
                                                                  const io::StoredFolder& snapshots,
                                                                  const OnReadFailure& on_failure);

}  // namespace metasrv::backup
