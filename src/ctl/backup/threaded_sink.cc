#include "ctl/backup/threaded_sink.h"

#include <utility>
#include "common/result.h"
#include "ctl/files/knobs.h"

namespace metasrv::ctl {

std::expected<void, std::string> ThreadedSink::WriteLog(io::LogBatch batch) {
  return Add([this, batch = std::move(batch)]() mutable { return target_.WriteLog(std::move(batch)); });
}

std::expected<void, std::string> ThreadedSink::WriteState(std::vector<sm::Row> rows) {
  return Add([this, rows = std::move(rows)]() mutable { return target_.WriteState(std::move(rows)); });
}

ThreadedSink::Status ThreadedSink::Add(std::move_only_function<Status()> write) {
  worker_->WaitForJobs(knobs.sink_batches_max);
  worker_->Add([this, write = std::move(write)]() mutable {
    if (!status()) return;
    Status written = write();
    const std::lock_guard lock(mutex_);
    status_ = std::move(written);
  });
  return status();
}

ThreadedSink::Status ThreadedSink::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::expected<void, std::string> ThreadedSink::Drain() const {
  worker_->WaitForJobs(0);
  return status();
}

std::expected<backup::StateTotals, std::string> ThreadedSink::ApplyLog(LogIndex begin, LogIndex end) {
  RETURN_IF_ERROR(Drain());
  return target_.ApplyLog(begin, end);
}

bool ThreadedSink::HasRow(std::string_view key) const {
  // After an error the answer does not matter: the next call tells it.
  return Drain().has_value() && target_.HasRow(key);
}

}  // namespace metasrv::ctl
