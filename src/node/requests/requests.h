#pragma once

#include <functional>
#include <utility>

#include "node/requests/forward.h"
#include "node/requests/members.h"
#include "node/requests/proposals.h"
#include "node/requests/reads.h"

namespace metasrv::node {

// Owns the writes, reads and membership changes that this node has accepted. Each is answered exactly once.
class Requests {
 public:
  Requests(Context& context, RaftDriver& driver, Addresses& addresses, const Space& space,
           std::function<bool()> can_catch_up, const std::function<bool()>& is_apply_stalled)
      : proposals_(context, driver, is_apply_stalled),
        members_(context, driver, addresses, forwarder_),
        forwarder_(context, driver, proposals_, members_, reads_, addresses, space),
        reads_(context, driver, std::move(can_catch_up), is_apply_stalled) {}

  void OnView(const RaftView& view) {
    forwarder_.OnView(view);
    reads_.OnView(view);
  }

  // Called when the driver has processed all pending inputs.
  void OnQuiet() {
    forwarder_.OnQuiet();
    proposals_.OnQuiet();
    reads_.OnQuiet();
  }

  void GiveUpWrites() {
    forwarder_.Stop();
    proposals_.Stop();
  }

  // Requires: the driver has stopped, so that no request is accepted any more.
  void Stop() {
    members_.Stop();
    GiveUpWrites();
    reads_.Stop();
  }

  void FillStatus(NodeStatus& status) const {
    status.proposals_pending = forwarder_.pending();
    status.proposals_failed = forwarder_.failed();
  }

  // The entry point for writes, joins and leaves.
  [[nodiscard]] Forwarder& forwarder() { return forwarder_; }
  [[nodiscard]] Reads& reads() { return reads_; }
  [[nodiscard]] Members& members() { return members_; }
  [[nodiscard]] Proposals& proposals() { return proposals_; }

 private:
  Proposals proposals_;
  Members members_;
  Forwarder forwarder_;
  Reads reads_;
};

}  // namespace metasrv::node
