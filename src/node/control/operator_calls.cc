#include "node/control/operator_calls.h"
#include "common/join.h"
#include "node/outcome.h"

#include <fmt/format.h>
#include <algorithm>
#include <memory>
#include <utility>

namespace metasrv::node {
namespace {

// The timeout is short because an operator is waiting, and a member that hangs can be reported as down.
constexpr Duration kCallTimeout = Duration::Seconds(1);
// A member renders its metrics for a bug report, which may wait for the disk.
constexpr Duration kDiagnosticsTimeout = Duration::Seconds(5);
constexpr const char* kRunsUpstream = "it still runs upstream";

}  // namespace

OperatorCalls::OperatorCalls(Context& context, const RaftDriver& driver, const Addresses& addresses,
                             LeadershipTransfer& transfer, Snapshots& snapshots)
    : context_(context), driver_(driver), addresses_(addresses), transfer_(transfer), snapshots_(snapshots) {}

void OperatorCalls::Answer(const pb::ForwardRequest& request, std::move_only_function<void(pb::ForwardReply)> done) {
  if (request.has_control()) return done(Execute(request.control()));
  const pb::ReportRequest& asks = request.report();
  const bool is_of_member = asks.has_asker() && ClusterId(asks.asker_cluster()) == context_.cluster &&
                            driver_.raft().membership().Contains(NodeId(asks.asker()));
  if (is_of_member) asked_at_[NodeId(asks.asker())] = context_.Now();
  auto answer = [id = context_.id(), done = std::move(done)](std::string report) mutable {
    pb::ForwardReply reply;
    reply.mutable_process()->set_node_id(id.value());
    reply.set_report(std::move(report));
    done(std::move(reply));
  };
  if (!context_.env.report) return answer("");
  const ReportDetail detail = asks.is_brief() ? ReportDetail::kBrief : ReportDetail::kFull;
  context_.env.report(asks.has_diagnostics() ? ReportDetail::kWithDiagnostics : detail, std::move(answer));
}

pb::ForwardReply OperatorCalls::Execute(const pb::Control& control) {
  if (driver_.stopped()) return Stopped().reply;
  switch (control.action_case()) {
    case pb::Control::kTakeSnapshot:
      if (driver_.raft().quarantined()) return Failed(pb::FORWARD_REFUSED, "the state of this node is corrupt").reply;
      if (snapshots_.Trigger()) context_.Emit({TraceKind::kSnapshotRequested, 0, 0, {}});
      return {};
    case pb::Control::kTakeFullBackup: ++backup_requests_; return {};
    case pb::Control::kTransferTo: return Transfer(NodeId(control.transfer_to()));
    case pb::Control::kTransferToNext: return Transfer(std::nullopt);
    case pb::Control::ACTION_NOT_SET: break;
  }
  return Failed(pb::FORWARD_REFUSED, "this release does not know the request").reply;
}

pb::ForwardReply OperatorCalls::Transfer(std::optional<NodeId> to) {
  const TransferReply transfer = transfer_.Trigger(to);
  switch (transfer.status) {
    case TransferStatus::kStarted: break;
    case TransferStatus::kNotLeader: return Failed(pb::FORWARD_NO_LEADER, "the leader has changed; try again").reply;
    case TransferStatus::kNotVoter:
      return Failed(pb::FORWARD_REFUSED,
                    fmt::format(
                        "node {} can not lead: it is not a voter, or about to be removed; choose one of voter_ids=[{}]",
                        transfer.to->value(), JoinIds(transfer.voters, ", ")))
          .reply;
    case TransferStatus::kInProgress:
      return Failed(pb::FORWARD_IN_PROGRESS,
                    "leadership is being handed to another node; look at /v1/cluster/status and try again")
          .reply;
  }
  context_.Info("Begin to transfer leadership to node: " + std::to_string(transfer.to->value()));
  pb::ForwardReply reply;
  reply.set_successor(transfer.to->value());
  return reply;
}

void OperatorCalls::Ask(NodeId member, const pb::ForwardRequest& request, std::function<void(Reply)> done) {
  if (member == context_.id()) return Answer(request, std::move(done));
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
      address, request.SerializeAsString(), request.report().has_diagnostics() ? kDiagnosticsTimeout : kCallTimeout,
      context_.lifetime.Guard([done = std::move(done)](io::CallEnd end, const std::string& bytes) {
        pb::ForwardReply reply;
        if (end != io::CallEnd::kAnswered) return done(std::unexpected(bytes.empty() ? "no answer" : bytes));
        if (!reply.ParseFromString(bytes)) return done(std::unexpected("its answer can not be read"));
        done(std::move(reply));
      }));
}

void OperatorCalls::AskAt(const Endpoint& address, std::function<void(MemberAnswer)> done) {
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

void OperatorCalls::AskMembers(ReportDetail detail, std::function<void(std::vector<MemberAnswer>)> done) {
  struct Round {
    std::vector<MemberAnswer> reports;
    std::size_t missing = 0;
    std::function<void(std::vector<MemberAnswer>)> done;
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
  asks.set_has_diagnostics(detail == ReportDetail::kWithDiagnostics);
  asks.set_asker(context_.id().value());
  asks.set_asker_cluster(context_.cluster.value());
  for (std::size_t i = 0; i < round->reports.size(); ++i) {
    Ask(round->reports[i].id, request, [this, round, i](const Reply& reply) {
      MemberAnswer& member = round->reports[i];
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

void OperatorCalls::Route(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done) {
  const pb::Control& control = request.control();
  const std::optional<NodeId> member = control.has_member() ? NodeId(control.member()) : driver_.view().leader;
  if (!member) return done(Failed(pb::FORWARD_NO_LEADER, "the cluster has no leader").reply);
  if (member != context_.id() && request.hops() == 0)
    return done(Failed(pb::FORWARD_TOO_MANY_HOPS, "another node must run this request").reply);
  const std::string name = "node " + std::to_string(member->value());
  if (member != context_.id() && !addresses_.Find(*member))
    return done(Failed(pb::FORWARD_UNREACHABLE, "the address of " + name + " is not known").reply);
  request.set_cluster_id(context_.cluster.value());
  Ask(*member, request, [name, done = std::move(done)](Reply reply) {
    done(reply ? *std::move(reply) : Failed(pb::FORWARD_UNKNOWN, name + " does not answer: " + reply.error()).reply);
  });
}

}  // namespace metasrv::node
