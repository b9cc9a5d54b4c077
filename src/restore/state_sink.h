#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "backup/import/import.h"
#include "restore/scratch_state.h"

namespace metasrv::restore {

// An import sink that writes the imported state into a ScratchState, and discards the imported log.
class StateSink : public backup::ImportSink {
 public:
  // If `state` is null, the sink discards the state too.
  explicit StateSink(ScratchState* state) : state_(state) {}

  std::expected<void, std::string> WriteLog(io::LogBatch /*batch*/) override { return {}; }
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  std::expected<void, std::string> WriteSorted(const sm::RowBatch& batch) override;
  [[nodiscard]] bool HasRow(std::string_view key) const override;

  // Returns true if the last write has failed with a disk error.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  std::expected<void, std::string> Note(bool is_written);

  ScratchState* state_;
  bool has_failed_ = false;
};

}  // namespace metasrv::restore
