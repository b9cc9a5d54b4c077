#include "sm/expire.h"

#include <optional>

#include "common/mutant.h"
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
  const std::uint64_t now = entry.time_ms + (MutantOn(Mutant::kX01) ? 1 : 0);
  entry.state.SweepInBulk(now);
  while (const std::optional<ExpireEntry> row = entry.state.FirstExpiring(now)) {
    if (Names(*row, entry.state.FindRecord(row->key))) {
      entry.state.ReplaceRecord(row->key, nullptr);
    } else {
      entry.state.DropExpireRow(row->time_ms, row->seq);
    }
  }
}

}  // namespace metasrv::sm
