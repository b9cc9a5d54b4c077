#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/fitness/leadership_transfer.h"
#include "node/peers/addresses.h"
#include "node/snapshot/snapshots.h"

namespace metasrv::node {

// Lets an operator reach all members through any one node. This class sends requests for health reports and control
// requests (pb::Control) to the other members, and answers theirs.
class OperatorCalls {
 public:
  OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses, LeadershipTransfer& transfer,
                Snapshots& snapshots);

  // Requires: `request` asks for a report, or is a control request.
  void Answer(const pb::ForwardRequest& request, std::move_only_function<void(pb::ForwardReply)> done);

  // Collects the health reports of all members, including this node.
  void AskMembers(ReportDetail detail, std::function<void(std::vector<MemberAnswer>)> done);
  // Requests a brief report from the node at `address`, which may belong to any cluster.
  void AskAt(const Endpoint& address, std::function<void(MemberAnswer)> done);
  // Returns the other members that have requested a report from this node within the last `span`.
  [[nodiscard]] NodeSet AskedWithin(Duration span) const;
  // Runs a control request here, or relays it if it has a hop left. Unlike a write it never waits for a leader, so that
  // a transfer also reaches one whose disk has stalled.
  void Route(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done);
  void FillStatus(NodeStatus& status) const { status.backup_orders = backup_requests_; }

 private:
  using Reply = std::expected<pb::ForwardReply, std::string>;
  void Call(const Endpoint& address, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  void Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  [[nodiscard]] pb::ForwardReply Execute(const pb::Control& control);
  [[nodiscard]] pb::ForwardReply Transfer(std::optional<NodeId> to);

  Context& context_;
  const RaftDriver& driver_;
  const Addresses& addresses_;
  LeadershipTransfer& transfer_;
  Snapshots& snapshots_;
  std::map<NodeId, Instant> asked_at_;  // when each member last requested a report
  std::uint64_t backup_requests_ = 0;   // the number of full backups that operators have requested
};

}  // namespace metasrv::node
