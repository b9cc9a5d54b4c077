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

// What operators learn of all members and ask of them through one: the questions to the others, and this node's
// answers.
class OperatorCalls {
 public:
  OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses, LeadershipTransfer& transfer,
                Snapshots& snapshots);

  // The answer to a report or an order that came from another node; none: it is another kind of request.
  [[nodiscard]] std::optional<pb::ForwardReply> Answer(const pb::ForwardRequest& request);

  void AskMembers(ReportDetail detail, std::function<void(std::vector<MemberReport>)> done);
  void AskAt(const Endpoint& address, std::function<void(MemberReport)> done);
  [[nodiscard]] NodeSet AskedWithin(Duration span) const;
  void Order(NodeId at, pb::OrderRequest order, std::function<void(std::expected<void, std::string>)> done);
  void FillStatus(NodeStatus& status) const { status.backup_orders = backup_orders_; }

 private:
  using Reply = std::expected<pb::ForwardReply, std::string>;
  void Call(const Endpoint& address, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  void Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done);
  // Errors: why it is not possible on this node.
  [[nodiscard]] std::expected<void, std::string> CarryOut(const pb::OrderRequest& order);

  Context& context_;
  const RaftDriver& driver_;
  const Addresses& addresses_;
  LeadershipTransfer& transfer_;
  Snapshots& snapshots_;
  std::map<NodeId, Instant> asked_at_;  // by members
  std::uint64_t backup_orders_ = 0;
};

}  // namespace metasrv::node
