#pragma once

#include <cstddef>
#include <deque>

#include "sim/storage/log_image.h"

namespace metasrv::sim {

// What a log was asked to write and what it has acknowledged, and so what its files may hold after a crash.
class LogLedger {
 public:
  // A log holds `content`, all of it durable.
  void Reset(const LogImage& content);
  void Issue(const io::LogBatch& batch);
  // The oldest issued batch was acknowledged.
  void Complete();

  // `found` is what was acknowledged, and a prefix of the later batches (K3, K4).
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
