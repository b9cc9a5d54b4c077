#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/base/output.h"
#include "lifecycle/probes/facts.h"

namespace metasrv::lifecycle {

// The last refusal of a join request from each address.
using Rejections = std::map<Endpoint, std::string>;

// Returns the peers to which a join request may be sent. Only a node in Joining passes `rejections`.
[[nodiscard]] std::vector<Endpoint> JoinTargets(const Facts& facts, const Rejections* rejections = nullptr);

// Sends this node's join requests, one at a time and with a pause between them (config-and-cli.md §5.3, §6.2).
class JoinClient {
 public:
  // What the current state adds to a request.
  struct Asker {
    const Rejections* rejections = nullptr;  // as for JoinTargets
    bool is_serving = false;
    bool is_at_former_address = false;  // the address from which the directory has moved leads to this process
  };

  JoinClient(const Setup& setup, const Directory& directory, const Raft& raft);

  // Must be called in every step, because later probe responses replace the evidence that it keeps.
  void Observe(const Facts& facts);
  // Returns whether the log does not list this directory in the role that the node wants.
  [[nodiscard]] bool IsNeeded(const Facts& facts) const;
  // Sends a request, unless one is outstanding, the pause has not passed, or there is no target.
  void Ask(const Facts& facts, const Asker& asker, Output& out);
  // Returns the address that was asked, or nullopt if the reply has only brought the fencing token.
  [[nodiscard]] std::optional<Endpoint> OnEnded(const Facts& facts, const JoinEnded& ended);

  // Returns why the node could not join, for the operator.
  [[nodiscard]] std::vector<std::string> Errors(const Facts& facts, const Rejections& rejections) const;
  [[nodiscard]] const std::string& last_error() const { return last_error_; }
  [[nodiscard]] bool is_asking() const { return target_.has_value(); }
  // Returns whether this start may undo a removal of the node that happened before it.
  [[nodiscard]] bool may_undo_removal() const { return may_undo_removal_; }

 private:
  [[nodiscard]] JoinRequest RequestFor(const Facts& facts, const Asker& asker) const;

  bool wants_vote_;
  bool may_undo_removal_;
  bool was_listed_ = false;               // a leader has treated this process as a member
  std::optional<LogIndex> last_removal_;  // the fencing token, once the leader has sent it
  std::optional<Endpoint> target_;        // where the outstanding request went
  Instant next_at_;
  std::size_t count_ = 0;
  std::string last_error_;
};

}  // namespace metasrv::lifecycle
