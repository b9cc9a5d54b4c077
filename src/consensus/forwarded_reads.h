#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "common/time.h"
#include "consensus/types.h"

namespace metasrv {

// The ReadIndex requests that this follower has sent to its leader (thesis §6.4). A response may be lost, so each
// request has a deadline.
class ForwardedReads {
 public:
  // Requires: `deadline` is not before that of any request added earlier.
  void Add(RequestId id, Instant deadline) { waiting_.push_back({id, deadline}); }
  // Removes the request `id`. Returns false if it is no longer pending.
  [[nodiscard]] bool Take(RequestId id) {
    return std::erase_if(waiting_, [id](const Waiting& read) { return read.id == id; }) > 0;
  }
  // Removes and returns the requests whose deadline has passed by `now`.
  [[nodiscard]] std::vector<RequestId> TakeExpired(Instant now) {
    const auto end = std::ranges::find_if(waiting_, [now](const Waiting& read) { return read.deadline > now; });
    std::vector<RequestId> expired;
    for (auto read = waiting_.begin(); read != end; ++read) expired.push_back(read->id);
    waiting_.erase(waiting_.begin(), end);
    return expired;
  }
  [[nodiscard]] std::vector<RequestId> TakeAll() { return TakeExpired(Instant::Never()); }
  [[nodiscard]] Instant next_deadline() const {
    return waiting_.empty() ? Instant::Never() : waiting_.front().deadline;
  }

 private:
  friend class StateDigest;  // the model checker hashes the private fields
  struct Waiting {
    RequestId id;
    Instant deadline;
  };
  std::vector<Waiting> waiting_;
};

}  // namespace metasrv
