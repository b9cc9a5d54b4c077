#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "restore/source.h"

namespace metasrv::restore {

// Returns the next log entry, or nullopt at the end.
using EntryReader = std::function<io::Result<std::optional<Entry>>()>;

// The replay source for the log of a backup file or a data directory. It loads no base, because the caller has already
// filled the state.
class LogSource final : public Source {
 public:
  explicit LogSource(EntryReader entries) : entries_(std::move(entries)) {}

  io::Result<void> LoadBase(ScratchState& /*state*/, io::Worker& /*reader*/, const OnRows& /*on_rows*/) override {
    return {};
  }
  io::Result<Chunk> Next() override;

 private:
  EntryReader entries_;
};

// Copies every row of `from`, a data directory's state, into `state`. Returns false after a disk error.
[[nodiscard]] bool CopyRows(const sm::Reader& from, ScratchState& state, const std::function<void()>& on_row);

}  // namespace metasrv::restore
