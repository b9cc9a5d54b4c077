#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "backup/restore/log_source.h"
#include "ctl/sources/timeline.h"

namespace metasrv::ctl {

// One state, and a log that ends at or after it: a backup file or a data directory. It can be read many times.
class SavedLog {
 public:
  struct Extent {
    LogIndex log_begin;
    LogIndex log_end;
    LogIndex state_end;  // the first entry that the state lacks
    std::uint64_t state_hash = 0;
    ClusterId cluster;               // 0: not known
    std::string why_cut_short = {};  // as backup::Summary tells it
  };

  virtual ~SavedLog() = default;
  // Gives the empty `state` the saved one.
  [[nodiscard]] virtual std::expected<Extent, std::string> Load(restore::TempState& state) = 0;
  // Reads the log of `extent`. Earlier readers become invalid.
  [[nodiscard]] virtual std::expected<restore::EntryReader, std::string> Entries(const Extent& extent) = 0;
};

// The references of `context` outlive the results.
[[nodiscard]] std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedFile(const Timeline::Context& context);
[[nodiscard]] std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedDirectory(
    const Timeline::Context& context);

}  // namespace metasrv::ctl
