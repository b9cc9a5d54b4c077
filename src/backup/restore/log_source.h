#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "backup/restore/source.h"

namespace metasrv::restore {

// The next entry; none at the end.
using EntryReader = std::function<io::Result<std::optional<Entry>>()>;

// The log of a backup file or of a data directory. Its base is what the state holds already.
class LogSource final : public Source {
 public:
  explicit LogSource(EntryReader entries) : entries_(std::move(entries)) {}

  io::Result<void> LoadBase(ScratchState& /*state*/, io::Worker& /*reader*/,
                            const std::function<void()>& /*on_row*/) override {
    return {};
  }
  io::Result<Chunk> Next() override;

 private:
  EntryReader entries_;
};

// Gives `state` every row of a data directory's. False after a disk error.
[[nodiscard]] bool CopyRows(const sm::Reader& from, ScratchState& state, const std::function<void()>& on_row);

}  // namespace metasrv::restore
