#include "sim/storage/log_ledger.h"

#include "common/check.h"

namespace metasrv::sim {

void LogLedger::Reset(const LogImage& content) {
  issued_ = acknowledged_ = content;
  pending_.clear();
}

void LogLedger::Issue(const io::LogBatch& batch) {
  issued_.Apply(batch);
  pending_.push_back(batch);
}

void LogLedger::Complete() {
  CHECK(!pending_.empty());
  acknowledged_.Apply(pending_.front());
  pending_.pop_front();
}

bool LogLedger::Permits(const LogImage& found) const {
  if (found == acknowledged_) return true;
  LogImage image = acknowledged_;
  for (const io::LogBatch& batch : pending_) {
    image.Apply(batch);
    if (image == found) return true;
  }
  return false;
}

}  // namespace metasrv::sim
