#include "sm/expire.h"

#include <optional>

#include "sm/layout.h"

namespace metasrv::sm {
namespace {

// An imported backup may hold rows that no record stands behind.
bool Names(const ExpireEntry& row, const SharedRecord& record) {
  return record != nullptr && record->seq() == row.seq && record->meta().has_expire_at() &&
         ExpireMillis(record->meta().expire_at()) == row.time_ms;
}

}  // namespace

void SweepExpired(const EntryContext& entry) {
  entry.state.SweepInBulk(entry.time_ms);
  while (const std::optional<ExpireEntry> row = entry.state.FirstExpiring(entry.time_ms)) {
    if (Names(*row, entry.state.FindRecord(row->key))) {
      entry.state.ReplaceRecord(row->key, nullptr);
    } else {
      entry.state.DropExpireRow(row->time_ms, row->seq);
    }
  }
}

}  // namespace metasrv::sm
