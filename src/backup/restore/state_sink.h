#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "backup/file/import/import.h"
#include "backup/restore/scratch_state.h"

namespace metasrv::restore {

// Takes the state of an import, and drops its log.
class StateSink : public backup::ImportSink {
 public:
  // `state`: null drops the state, too.
  explicit StateSink(ScratchState* state) : state_(state) {}

  std::expected<void, std::string> WriteLog(io::LogBatch /*batch*/) override { return {}; }
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  [[nodiscard]] bool HasRow(std::string_view key) const override;

  // The store has had a disk error.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  ScratchState* state_;
  bool has_failed_ = false;
};

}  // namespace metasrv::restore
