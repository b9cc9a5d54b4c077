#include "ctl/offline/streams/write_queue.h"

#include <utility>

#include "ctl/offline/streams/knobs.h"

namespace metasrv::ctl {

WriteQueue::Status WriteQueue::Add(std::move_only_function<Status()> write) {
  worker_->WaitForJobs(knobs.sink_batches_max);
  worker_->Add([this, write = std::move(write)]() mutable {
    if (has_failed_) return;
    if (Status written = write(); !written) {
      error_ = std::move(written.error());
      has_failed_ = true;
    }
  });
  return status();
}

WriteQueue::Status WriteQueue::Drain() const {
  worker_->WaitForJobs(0);
  return status();
}

WriteQueue::Status WriteQueue::status() const { return has_failed_ ? std::unexpected(error_) : Status(); }

}  // namespace metasrv::ctl
