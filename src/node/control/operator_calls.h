#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/health/leadership_transfer.h"
#include "node/peers/addresses.h"
#include "node/snapshot/snapshots.h"

namespace metasrv::node {

// Lets an operator reach all members through any one node. This class sends requests for health reports and control
// requests (pb::OrderRequest) to the other members, and answers theirs.
class OperatorCalls {
 public:
  OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses, LeadershipTransfer& transfer,
                Snapshots& snapshots);

  // Answers another node's request for a report, or its control request. Returns nullopt for any other kind of request.
  [[nodiscard]] std::optional<pb::ForwardReply> Answer(const pb::ForwardRequest& request);

  // Collects the health reports of all members, including this node.
  void AskMembers(ReportDetail detail, std::function<void(std::vector<MemberReport>)> done);
  // Requests a brief report from the node at `address`, which may belong to any cluster.
  void AskAt(const Endpoint& address, std::function<void(MemberReport)> done);
  // Returns the other members that have requested a report from this node within the last `span`.
  [[nodiscard]] NodeSet AskedWithin(Duration span) const;
  // Sends a control request to the member `at`. `done` learns that the action has begun, or why not.
  void Order(NodeId at, pb::OrderRequest order, std::function<void(std::expected<void, std::string>)> done);
  void FillStatus(NodeStatus& status) const { status.backup_orders = backup_requests_; }

 private:
  using Reply = std::expected<pb::ForwardReply, std::string>;
  void Call(const Endpoint& address, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  void Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  // Executes a control request on this node. Errors: the reason why this node cannot do so.
  [[nodiscard]] std::expected<void, std::string> Execute(const pb::OrderRequest& order);

  Context& context_;
  const RaftDriver& driver_;
  const Addresses& addresses_;
  LeadershipTransfer& transfer_;
  Snapshots& snapshots_;
  std::map<NodeId, Instant> asked_at_;  // when each member last requested a report
  std::uint64_t backup_requests_ = 0;   // the number of full backups that operators have requested
};

}  // namespace metasrv::node
