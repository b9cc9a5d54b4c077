#include "sm/expire.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "sm/bulk/mass_deletion.h"
#include "sm/cascade.h"

namespace metasrv::sm {
namespace {

// An imported backup may hold rows that no record stands behind.
bool Names(const ExpireEntry& row, const SharedRecord& record) {
  return record != nullptr && record->head() == RecordHead{row.seq, row.time_ms};
}

}  // namespace

void SweepExpired(const EntryContext& entry) {
  if (entry.state.bulk() != nullptr) return SweepInBulk(entry.state, entry.time_ms);
  const std::vector<ExpireEntry> rows = entry.state.TakeExpiring(entry.time_ms);
  std::vector<std::string_view> keys(rows.size());
  std::ranges::transform(rows, keys.begin(), &ExpireEntry::key);
  entry.state.Preload(keys);
  for (const ExpireEntry& row : rows) {
    if (entry.state.meter().is_exhausted()) return;
    if (Names(row, entry.state.FindRecord(row.key))) DeleteAndCascade(entry.state, row.key);
  }
}

}  // namespace metasrv::sm
