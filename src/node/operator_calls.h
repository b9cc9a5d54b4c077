#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/addresses.h"
#include "node/client_api.h"
#include "node/context.h"
#include "node/pump.h"
#include "peer.pb.h"

namespace metasrv::node {

// What operators learn of all members and ask of them through one: the questions to the others, and this node's
// answers.
class OperatorCalls {
 public:
  // Carries out an order here. Errors: why it is not possible.
  using CarryOut = std::function<std::expected<void, std::string>(const pb::OrderRequest& order)>;

  OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses, CarryOut carry_out);

  // The answer to a report or an order that came from another node; none: it is another kind of request.
  [[nodiscard]] std::optional<pb::ForwardReply> Answer(const pb::ForwardRequest& request) const;

  void AskMembers(std::function<void(std::vector<MemberReport>)> done) const;
  void Order(NodeId at, pb::OrderRequest order, std::function<void(std::expected<void, std::string>)> done) const;

 private:
  using Reply = std::expected<pb::ForwardReply, std::string>;
  void Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done) const;

  Context& context_;
  const RaftDriver& driver_;
  const Addresses& addresses_;
  const CarryOut carry_out_;
};

}  // namespace metasrv::node
