#include "node/fitness/state_holders.h"

#include "node/knobs.h"

namespace metasrv::node {

// The checks are counted instead of the time, so that no client is blamed for a pause of this process.
std::size_t StateHolders::EndStalled() {
  std::size_t ended = 0;
  for (auto next = holders_->begin(); next != holders_->end();) {
    const auto [id, holder] = *next;
    holder->stalled_checks_ = holder->HoldsStateForClient() ? holder->stalled_checks_ + 1 : 0;
    if (holder->stalled_checks_ > knobs.stalled_holder_checks_max) {
      holder->EndForSpace();
      ++ended;
    }
    next = holders_->upper_bound(id);
  }
  return ended;
}

}  // namespace metasrv::node
