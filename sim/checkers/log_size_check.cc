#include "sim/checkers/log_size_check.h"

#include <string>

#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

void CheckLogSize(NodeId node, const LogExtent& log, const LogBounds& bounds, Verdict& verdict) {
  const std::uint64_t flushed_end = log.flushed_end.value();
  const bool is_overdue = bounds.flush_at && log.applied_end.value() >= flushed_end + *bounds.flush_at;
  const bool keeps_more = bounds.flushed_max && flushed_end > log.begin.value() + *bounds.flushed_max;
  if (!is_overdue && !keeps_more) return;
  verdict.Broken(kLogIsBounded, Name(node) + " has applied " + std::to_string(log.applied_end.value()) +
                                    " entries and flushed " + std::to_string(flushed_end) + ", and its log begins at " +
                                    std::to_string(log.begin.value()));
}

}  // namespace metasrv::sim
