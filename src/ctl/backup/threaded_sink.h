#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "backup/file/import/import.h"
#include "io/worker.h"

namespace metasrv::ctl {

// Writes on a background thread, so that parsing and writing use two cores. The caller blocks while a few batches are
// queued. An error of the target is returned by a later call, at the latest by Drain().
class ThreadedSink final : public backup::ImportSink {
 public:
  // `target` must outlive the sink, and belongs to it until Drain() has returned.
  ThreadedSink(backup::ImportSink& target, io::Workers& workers) : target_(target), worker_(workers.Start("import")) {}

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override;
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  std::expected<backup::StateTotals, std::string> ApplyLog(LogIndex begin, LogIndex end) override;
  bool HasRow(std::string_view key) const override;

  // Waits until everything is written.
  [[nodiscard]] std::expected<void, std::string> Drain() const;

 private:
  using Status = std::expected<void, std::string>;

  Status Add(std::move_only_function<Status()> write);
  [[nodiscard]] Status status() const;

  backup::ImportSink& target_;
  mutable std::mutex mutex_;
  Status status_;                             // the first error
  const std::unique_ptr<io::Worker> worker_;  // last: its jobs use the rest
};

}  // namespace metasrv::ctl
