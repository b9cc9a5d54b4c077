#include "lifecycle/admission/open_plan.h"

namespace metasrv::lifecycle {

OpenPlan PlanOpen(const DirectoryFacts& facts) {
  if (facts.is_upstream) return OpenPlan::kConvert;
  if (facts.has_fetched_state) return OpenPlan::kAdoptFetchedState;
  // A node that has the only copy of the data serves as far as it can, even if an earlier process has noted corruption.
  const bool is_suspect = facts.has_noted_corruption && facts.knows_other_voters;
  if (!is_suspect && !facts.has_failed_to_open) return OpenPlan::kOpen;
  if (!facts.knows_other_voters) return OpenPlan::kRefuseLastCopy;
  if (facts.recent_repairs >= kRepairsMax) return OpenPlan::kRefuseRepeatedCorruption;
  if (facts.has_log_and_outline && facts.can_replace_state) return OpenPlan::kRefetchState;
  return facts.can_replace_directory ? OpenPlan::kRefill : OpenPlan::kRefuseUnreplaceable;
}

io::Corruption CorruptionOf(OpenPlan plan, const DirectoryFacts& facts) {
  if (plan == OpenPlan::kRefill) return io::Corruption::kLog;
  if (plan != OpenPlan::kRefetchState) return io::Corruption::kNone;
  return facts.has_failed_to_open ? io::Corruption::kState : io::Corruption::kSuspectState;
}

}  // namespace metasrv::lifecycle
