#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "backup/import/import.h"
#include "ctl/offline/streams/write_queue.h"

namespace metasrv::ctl {

// An import sink that writes through a WriteQueue.
class ThreadedSink final : public backup::ImportSink {
 public:
  // `target` must outlive the sink, and belongs to it until Drain() has returned.
  ThreadedSink(backup::ImportSink& target, io::Workers& workers) : target_(target), queue_(workers, "import") {}

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override;
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  std::expected<void, std::string> WriteSorted(const sm::RowBatch& batch) override;
  std::expected<backup::StateTotals, std::string> ApplyLog(LogIndex begin, LogIndex end) override;
  bool HasRow(std::string_view key) const override;

  // Waits until everything is written.
  [[nodiscard]] std::expected<void, std::string> Drain() const { return queue_.Drain(); }

 private:
  backup::ImportSink& target_;
  WriteQueue queue_;
};

}  // namespace metasrv::ctl
