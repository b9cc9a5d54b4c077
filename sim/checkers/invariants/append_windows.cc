#include "sim/checkers/invariants/append_windows.h"

#include <algorithm>

namespace metasrv::sim {

void AppendWindows::OnSent(const RaftCore& leader, NodeId peer, LogIndex begin, LogIndex end, Verdict& verdict) {
  const Progress* const progress = std::get<Leader>(leader.role()).tracker.Find(peer);
  if (progress == nullptr) return;
  std::deque<LogIndex>& ends = ends_[peer];
  // An append outside of replicate mode, or one that does not continue the previous append, begins a new window.
  if (progress->mode() != Progress::Mode::kReplicate || (!ends.empty() && ends.back() != begin)) ends.clear();
  ends.push_back(end);
  std::erase_if(ends, [&](LogIndex sent) { return sent <= std::max(progress->match_end(), received_[peer]); });
  if (ends.size() <= leader.options().inflight_max) return;
  verdict.Broken(kWindowsAreKept, Name(leader.options().id) + " has " + std::to_string(ends.size()) +
                                      " appends in flight to " + Name(peer));
}

void AppendWindows::OnReceipt(NodeId peer, LogIndex end) { received_[peer] = std::max(received_[peer], end); }

}  // namespace metasrv::sim
