#include "sim/checkers/lag_check.h"

#include <algorithm>

namespace metasrv::sim {

void CheckLag(NodeId node, LogIndex applied_end, const node::Lag& lag, const History& history, Verdict& verdict) {
  for (LogIndex index = std::max(applied_end, history.begin()); index <= lag.last.index; index = index.Next()) {
    for (const ModelChange& change : history.ChangesOf(index)) {
      const bool may_have_expired = !change.after && change.before && change.before->meta().has_expire_at();
      if (may_have_expired || lag.MayWrite(change.key)) continue;
      return verdict.Broken(kLagHasAllWrites,
                            Name(node) + " overlooks " + change.key + " in entry " + std::to_string(index.value()));
    }
  }
}

}  // namespace metasrv::sim
