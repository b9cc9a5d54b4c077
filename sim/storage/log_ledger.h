#pragma once

#include <cstddef>
#include <deque>

#include "sim/storage/log_image.h"

namespace metasrv::sim {

// Records which batches a log store was given and which it has acknowledged. Storage uses it to decide what the log's
// files may hold after a crash.
class LogLedger {
 public:
  // Starts over with a log that holds `content`, all of it durable.
  void Reset(const LogImage& content);
  void Issue(const io::LogBatch& batch);
  // Marks the oldest pending batch as acknowledged.
  void Complete();

  // Returns whether `found` consists of all acknowledged batches and a prefix of the pending ones
  // (docs/internals/storage.md, K3 and K4).
  [[nodiscard]] bool Permits(const LogImage& found) const;

  [[nodiscard]] const LogImage& issued() const { return issued_; }
  [[nodiscard]] const LogImage& acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::size_t pending_count() const { return pending_.size(); }

 private:
  LogImage issued_;
  LogImage acknowledged_;
  std::deque<io::LogBatch> pending_;
};

}  // namespace metasrv::sim
