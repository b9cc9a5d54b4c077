#pragma once

#include <functional>
#include <string>
#include <utility>

#include "common/time.h"
#include "io/clock.h"

namespace metasrv::io {

// Logs at most one line in ten seconds, and drops the others. A listener reports failed incoming connections through
// this class, because remote hosts could otherwise flood the log.
class ThrottledLog {
 public:
  using Log = std::function<void(const std::string& line)>;

  // `clock` must outlive this object.
  ThrottledLog(const Clock& clock, Log log) : clock_(clock), log_(std::move(log)) {}

  void Add(const std::string& line) {
    if (clock_.Now() < next_line_at_) return;
    next_line_at_ = clock_.Now() + Duration::Seconds(10);
    log_(line);
  }

 private:
  const Clock& clock_;
  const Log log_;
  Instant next_line_at_;
};

}  // namespace metasrv::io
