#include "sim/checkers/seq_reuse.h"

#include <string>

namespace metasrv::sim {

void SeqReuse::StartAfter(IssuedSeqs original, Term imported) {
  original_ = original;
  imported_ = imported;
}

void SeqReuse::OnApplied(const LogId& entry, const pb::Command& command, std::uint64_t before, std::uint64_t after) {
  const bool is_own = entry.term > imported_;
  issued_.last = after;
  if (command.has_seq_floor()) {
    issued_.floor = after;
    has_raised_ |= is_own;
    return;
  }
  if (!original_ || !is_own || before == after) return;
  if (!has_raised_ || !original_->AreClearOf(before + 1) || !original_->AreClearOf(after)) {
    verdict_.Broken(kNoSeqReuse, ToString(entry) + " issues the seq " + std::to_string(after) +
                                     ", and the original has reached " + std::to_string(original_->last));
  }
}

}  // namespace metasrv::sim
