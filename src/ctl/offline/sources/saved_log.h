#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "ctl/offline/sources/timeline.h"
#include "restore/log_source.h"

namespace metasrv::ctl {

// A backup file or a data directory: one state, and a log that ends at or after that state. It can be read repeatedly.
class SavedLog {
 public:
  struct Extent {
    LogIndex log_begin;
    LogIndex log_end;
    LogIndex state_end;  // the index of the first entry that the state has not applied
    std::uint64_t state_hash = 0;
    ClusterId cluster;               // 0 if unknown
    std::string why_cut_short = {};  // from backup::Summary; empty unless the file looks truncated
    std::string defect = {};         // the first finding of backup::Verifier; empty unless `verify` refuses the file
  };

  virtual ~SavedLog() = default;
  // Loads the saved state into `state`, which must be empty.
  [[nodiscard]] virtual std::expected<Extent, std::string> Load(restore::TempState& state) = 0;
  // Returns a reader of the log entries in `extent`. Earlier readers become invalid.
  [[nodiscard]] virtual std::expected<restore::EntryReader, std::string> Entries(const Extent& extent) = 0;
};

// The objects that `context` refers to must outlive the results.
[[nodiscard]] std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedFile(const Timeline::Context& context);
[[nodiscard]] std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedDirectory(
    const Timeline::Context& context);

}  // namespace metasrv::ctl
