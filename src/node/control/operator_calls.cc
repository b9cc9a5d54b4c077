#include "node/control/operator_calls.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace metasrv::node {
namespace {

// The timeout is short because an operator is waiting, and a member that hangs can be reported as down.
constexpr Duration kCallTimeout = Duration::Seconds(1);
constexpr const char* kRunsUpstream = "it still runs upstream";

std::expected<void, std::string> ResultOf(const pb::ForwardReply& reply) {
  if (reply.error() == pb::FORWARD_OK) return {};
  return std::unexpected(reply.detail());
}

}  // namespace

OperatorCalls::OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses,
                             LeadershipTransfer& transfer, Snapshots& snapshots)
    : context_(context), driver_(driver), addresses_(addresses), transfer_(transfer), snapshots_(snapshots) {}

std::optional<pb::ForwardReply> OperatorCalls::Answer(const pb::ForwardRequest& request) {
  pb::ForwardReply reply;
  if (request.has_report()) {
    reply.mutable_process()->set_node_id(context_.id().value());
    const pb::ReportRequest& asks = request.report();
    const bool is_of_member = asks.has_asker() && ClusterId(asks.asker_cluster()) == context_.cluster &&
                              driver_.raft().membership().Contains(NodeId(asks.asker()));
    if (is_of_member) asked_at_[NodeId(asks.asker())] = context_.Now();
    if (context_.env.report)
      reply.set_report(context_.env.report(asks.is_brief() ? ReportDetail::kBrief : ReportDetail::kFull));
    return reply;
  }
  if (!request.has_order()) return std::nullopt;
  if (const auto done = Execute(request.order()); !done) {
    reply.set_error(pb::FORWARD_REFUSED);
    reply.set_detail(done.error());
  }
  return reply;
}

std::expected<void, std::string> OperatorCalls::Execute(const pb::OrderRequest& order) {
  if (order.take_full_backup()) {
    ++backup_requests_;
    return {};
  }
  if (order.take_snapshot()) {
    snapshots_.Trigger();
    return {};
  }
  const std::string next = std::to_string(order.hand_over_to());
  switch (transfer_.Trigger(NodeId(order.hand_over_to())).status) {
    case TransferStatus::kStarted: return {};
    case TransferStatus::kNotLeader: return std::unexpected("this node does not lead any more; try again");
    case TransferStatus::kNotVoter: return std::unexpected("node " + next + " can not lead: it is not a voter");
    case TransferStatus::kInProgress: break;
  }
  return std::unexpected("leadership is being handed over already");
}

void OperatorCalls::Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done) {
  if (member == context_.id()) return done(*Answer(request));
  const auto there = addresses_.Find(member);
  if (!there) return done(std::unexpected("its address is not known"));
  Call(*there, request, [this, member, there, done = std::move(done)](Reply reply) {
    if (reply && reply->has_process() && reply->process().node_id() != member.value()) {
      context_.env.transport.Reconnect(*there);  // the host name may resolve to a better address
      return done(std::unexpected("its address leads to node " + std::to_string(reply->process().node_id())));
    }
    done(std::move(reply));
  });
}

void OperatorCalls::Call(const Endpoint& address, const pb::ForwardRequest& request, std::function<void(Reply)> done) {
  if (context_.env.transport.IsUpstream(address)) return done(std::unexpected(kRunsUpstream));
  context_.env.transport.Call(
      address, request.SerializeAsString(), kCallTimeout,
      context_.lifetime.Guard([done = std::move(done)](io::CallEnd end, const std::string& bytes) {
        pb::ForwardReply reply;
        if (end != io::CallEnd::kAnswered) return done(std::unexpected(bytes.empty() ? "no answer" : bytes));
        if (!reply.ParseFromString(bytes)) return done(std::unexpected("its answer can not be read"));
        done(std::move(reply));
      }));
}

void OperatorCalls::AskAt(const Endpoint& address, std::function<void(MemberReport)> done) {
  pb::ForwardRequest request;
  request.mutable_report()->set_is_brief(true);
  Call(address, request, [address, done = std::move(done)](const Reply& reply) {
    if (!reply) return done({NodeId(), ToString(address), std::unexpected(reply.error())});
    done({NodeId(reply->process().node_id()), ToString(address), reply->report()});
  });
}

NodeSet OperatorCalls::AskedWithin(Duration span) const {
  NodeSet askers;
  for (const auto& [id, at] : asked_at_) {
    if (id != context_.id() && context_.Now() <= at + span) askers.push_back(id);
  }
  return askers;
}

void OperatorCalls::AskMembers(ReportDetail detail, std::function<void(std::vector<MemberReport>)> done) {
  struct Round {
    std::vector<MemberReport> reports;
    std::size_t missing = 0;
    std::function<void(std::vector<MemberReport>)> done;
  };
  const auto round = std::make_shared<Round>();
  round->done = std::move(done);
  for (const NodeId id : driver_.raft().membership().nodes) {
    const auto address = addresses_.Find(id);
    round->reports.push_back({id, address ? ToString(*address) : "", {}});
  }
  if (round->reports.empty()) return round->done({});  // this node has not joined a cluster yet
  round->missing = round->reports.size();
  pb::ForwardRequest request;
  pb::ReportRequest& asks = *request.mutable_report();
  asks.set_is_brief(detail == ReportDetail::kBrief);
  asks.set_asker(context_.id().value());
  asks.set_asker_cluster(context_.cluster.value());
  for (std::size_t i = 0; i < round->reports.size(); ++i) {
    Ask(round->reports[i].id, request, [this, round, i](const Reply& reply) {
      MemberReport& member = round->reports[i];
      const auto address = addresses_.Find(member.id);
      member.runs_upstream = !reply && address && context_.env.transport.IsUpstream(*address);
      if (reply) {
        member.report = reply->report();
      } else {
        member.report = std::unexpected(member.runs_upstream ? kRunsUpstream : reply.error());
      }
      if (--round->missing == 0) round->done(std::move(round->reports));
    });
  }
}

void OperatorCalls::Order(NodeId at, pb::OrderRequest order,
                          std::function<void(std::expected<void, std::string>)> done) {
  pb::ForwardRequest request;
  *request.mutable_order() = std::move(order);
  request.set_cluster_id(context_.cluster.value());
  Ask(at, request, [done = std::move(done)](const Reply& reply) {
    done(reply ? ResultOf(*reply) : std::unexpected(reply.error()));
  });
}

}  // namespace metasrv::node
