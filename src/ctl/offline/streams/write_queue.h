#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "io/worker.h"

namespace metasrv::ctl {

// Runs writes in order on a background thread, so that producing and writing use two cores. The caller blocks while a
// few are queued. After an error the later writes are dropped, and a later call returns it, at the latest Drain().
class WriteQueue {
 public:
  using Status = std::expected<void, std::string>;

  // `name` is that of the thread.
  WriteQueue(io::Workers& workers, const char* name) : worker_(workers.Start(name)) {}

  [[nodiscard]] Status Add(std::move_only_function<Status()> write);
  // Waits until everything is written.
  [[nodiscard]] Status Drain() const;

 private:
  [[nodiscard]] Status status() const;

  std::string error_;  // written once, before `has_failed_` is set
  std::atomic<bool> has_failed_ = false;
  const std::unique_ptr<io::Worker> worker_;  // last: its jobs use the rest
};

}  // namespace metasrv::ctl
