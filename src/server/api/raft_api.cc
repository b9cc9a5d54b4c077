#include "server/api/raft_api.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "common/refusals.h"
#include "json/reply_json.h"
#include "json/request_json.h"
#include "server/api/cluster_change.h"
#include "server/api/knobs.h"
#include "server/api/meta_api.h"
#include "server/api/origin.h"
#include "server/api/read_items.h"
#include "sm/admission.h"
#include "sm/read.h"
#include "sm/reply_budget.h"

namespace metasrv::server {
namespace {

constexpr const char* kPeerCallPath = "/metasrv.pb.PeerService/Call";
// Peer calls may nest deeper than client requests, because a predicate of a pb::KvTxn takes two levels for each level
// of the client's request. This limit is above the depth that the node parses.
constexpr int kPeerCallDepthMax = 3 * kMessageDepthMax;

pb::ForwardRequest ToNodeRequest(const json::Join& join) {
  pb::ForwardRequest request;
  pb::JoinRequest& out = *request.mutable_join();
  out.set_node_id(join.node_id.value());
  out.set_host(join.endpoint.host);
  out.set_port(join.endpoint.port);
  if (join.grpc_api_advertise_address) out.set_grpc_api_advertise_address(*join.grpc_api_advertise_address);
  if (join.raft_tls_advertise_address) out.set_raft_tls_advertise_address(*join.raft_tls_advertise_address);
  out.set_learner(join.learner);
  return request;
}

// Returns a lower bound on the size of a record as JSON, in which each byte of the value becomes a number and a comma.
std::size_t JsonBytes(const std::string& key, const meta::SeqV& record) {
  return key.size() + 2 * record.data().size() + 50;
}

// A visitor that answers a get, a multi-get or a list with one JSON text. Errors are JSON texts too.
class ReadAnswer {
 public:
  // `bytes_max` is the size of the largest JSON text that the node has memory for; 0 means no limit.
  ReadAnswer(const node::ReadResult& view, std::uint64_t bytes_max)
      : view_(view), bytes_max_(bytes_max == 0 ? UINT64_MAX : bytes_max) {}

  using Text = std::expected<std::string, std::string>;

  Text operator()(const json::GetKv& get) const {
    const auto record = sm::GetRecord(*view_.state, get.key, view_.now);
    if (record && JsonBytes(get.key, *record) > bytes_max_) return TooLong("get_kv", get.key, "record");
    return json::GetReplyJson(record);
  }
  Text operator()(const json::MGetKv& mget) const {
    std::vector<std::optional<meta::SeqV>> records;
    std::size_t bytes = 0;
    for (const std::string& key : mget.keys) {
      const auto& record = records.emplace_back(sm::GetRecord(*view_.state, key, view_.now));
      if (record) bytes += JsonBytes(key, *record);
      if (bytes > bytes_max_ || (bytes > api_knobs.json_list_bytes_max && records.size() > 1))
        return TooLong("mget_kv", key);
    }
    return json::MGetReplyJson(records);
  }
  Text operator()(const json::ListKv& list) const {
    std::vector<std::pair<std::string, meta::SeqV>> records;
    sm::PrefixScan scan(*view_.state, list.prefix, view_.now);
    std::size_t bytes = 0;
    while (auto item = scan.Next()) {
      bytes += JsonBytes(item->key(), item->value());
      if (bytes > bytes_max_ || bytes > api_knobs.json_list_bytes_max) return TooLong("list_kv", list.prefix);
      records.emplace_back(std::move(*item->mutable_key()), std::move(*item->mutable_value()));
    }
    return json::ListReplyJson(records);
  }

 private:
  static Text TooLong(const char* action, const std::string& of, const std::string& what = "list") {
    return std::unexpected(json::ReadErrorJson(
        action, of,
        {std::nullopt, "the " + what + " is larger than one message may be; read it with KvReadV1, which streams it"}));
  }

  const node::ReadResult& view_;
  const std::uint64_t bytes_max_;
};

// Tools print a refusal as "fail to <action>: <msg>, source: <cause>" (grpc-api.md §5.6).
std::string RefusalJson(const std::string& action, const std::string& message) {
  return json::ReadErrorJson(action, message, {std::nullopt, "refused"});
}

// Returns the refusal of a join that no leader could accept. Its cause is the code that upstream gives it.
std::optional<std::string> InvalidJoinJson(const json::Join& join) {
  const auto refusal = [](const char* code, const std::string& message) {
    return json::ReadErrorJson("join", message, {std::nullopt, code});
  };
  const auto is_usable = [](const Endpoint& address) { return !address.host.empty() && address.port != 0; };
  if (join.unknown_role) {
    return refusal("invalid-role", "invalid join role \"" + *join.unknown_role + R"(": expected "voter" or "learner")");
  }
  if (!is_usable(join.endpoint)) {
    return refusal("invalid-endpoint",
                   "invalid raft endpoint " + ToString(join.endpoint) + ": it needs a host and a port");
  }
  if (const auto& tls = join.raft_tls_advertise_address; tls && !is_usable(SplitHostPort(*tls).value_or(Endpoint()))) {
    return refusal("invalid-endpoint", "invalid raft TLS advertise address " + *tls + ": expected host:port");
  }
  return std::nullopt;
}

// Returns whether the leader has refused its own removal. A leader has only one reason for that refusal, and in every
// release its reply names the leader.
bool IsLeaveViaSelf(const pb::ForwardReply& reply, std::optional<NodeId> leaving) {
  return reply.error() == pb::FORWARD_REFUSED && reply.has_leader() && leaving == NodeId(reply.leader());
}

std::string LeaveViaSelfJson(std::uint64_t id) {
  const std::string message = "can not leave id=" + std::to_string(id) + " via itself";
  return json::ReadErrorJson("leave", message, {std::nullopt, kLeaveViaSelf});
}

// Converts the reply to a Transaction into that of a KvTransaction, which names the branch that ran. Peers get this
// form for both kinds of transaction (grpc-api.md §5.4, kv-semantics.md §6.3).
pb::AppliedState AsKvTransactionReply(const pb::AppliedState& applied, std::uint32_t branches, bool has_else) {
  if (!applied.has_transaction()) return applied;
  const pb::EncodedTxnReply& txn = applied.transaction();
  pb::AppliedState answer;
  pb::EncodedKvTxnReply& reply = *answer.mutable_kv_transaction();
  *reply.mutable_responses() = txn.responses();
  if (const std::string prefix = "operation:"; txn.execution_path().starts_with(prefix)) {
    reply.set_executed_branch(static_cast<std::uint32_t>(std::stoul(txn.execution_path().substr(prefix.size()))));
  } else if (txn.success()) {
    reply.set_executed_branch(branches);
  } else if (has_else) {
    reply.set_executed_branch(branches + 1);
  }
  return answer;
}

void RefusePeer(net::ServerCall& call, pb::ForwardError error, std::string detail) {
  pb::ForwardReply refusal;
  refusal.set_error(error);
  refusal.set_detail(std::move(detail));
  pb::PeerFrame frame;
  frame.set_data(refusal.SerializeAsString());
  SendMessage(call, frame);
  call.End();
}

}  // namespace

void RaftApi::AddTo(net::Methods& methods) {
  methods.Add("/meta.RaftService/Forward",
              {.answer = [this](const CallRef& call, std::string_view bytes) { Forward(call, bytes); }});
  methods.Add("/meta.RaftService/KvReadV1",
              {.answer = [this](const CallRef& call, std::string_view bytes) { KvReadV1(call, bytes); }});
  const net::Method* const peer_call = methods.Find(kPeerCallPath);
  if (peer_call == nullptr) return;
  methods.Add(kPeerCallPath,
              {.answer = [this, answer = peer_call->answer](const CallRef& call, std::string_view bytes) {
                if (AdmitPeerCall(*call, bytes) && AdmitPeerChange(*call, bytes)) answer(call, bytes);
              }});
}

// The leader checks the limits again, because a follower may have other limits.
bool RaftApi::AdmitPeerCall(net::ServerCall& call, std::string_view bytes) const {
  const auto cost = Measure(bytes, pb::PeerFrame::descriptor(), limits_, kPeerCallDepthMax);
  if (cost && call.Reserve(cost->bytes)) return true;
  if (!cost && cost.error().code == net::Code::kInternal) {
    call.End(cost.error());
    return false;
  }
  RefusePeer(call, cost ? pb::FORWARD_BUSY : pb::FORWARD_REFUSED,
             cost ? "large requests have used up their share of the leader's `memory_budget`" : cost.error().text);
  return false;
}

// A member with an open admin port must not become a way around this node's protected one.
bool RaftApi::AdmitPeerChange(net::ServerCall& call, std::string_view bytes) const {
  const auto change = ClusterChangeIn(bytes);
  if (!change) return true;
  if (change->caller.is_anonymous() && !context_.is_admin_port_open) {
    RefusePeer(call, pb::FORWARD_REFUSED,
               "node " + std::to_string(context_.node.id().value()) +
                   " protects its admin port, and takes no request through an open one: log in, or ask that node");
    return false;
  }
  context_.gate.Audit(call, change->caller.login(), change->text);
  return true;
}

void RaftApi::Admit(const Reply& reply, net::ServerCall& call, std::string_view bytes,
                    std::function<void(json::ForwardRequest request)> serve) const {
  meta::RaftRequest request;
  if (auto allowed = server::Admit(call, bytes, request); !allowed) return reply.Fail(allowed.error());
  DecodeJson(context_.lists, call.cancelled(), std::move(*request.mutable_data()), limits_, json::ParseForwardRequest,
             net::Code::kInvalidArgument, [reply, serve = std::move(serve)](Decoded<json::ForwardRequest> decoded) {
               if (!decoded) return reply.Fail(decoded.error());
               serve(*std::move(decoded));
             });
}

void RaftApi::Forward(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  Admit(reply, *call, bytes,
        [this, reply, call, origin = OriginOf(context_.gate, *call)](json::ForwardRequest request) {
          if (const auto change = ClusterChangeIn(request)) context_.gate.Audit(*call, origin.login(), *change);
          if (auto* command = std::get_if<pb::Command>(&request.body)) *command->mutable_origin() = origin;
          const auto hops = static_cast<std::uint32_t>(std::min<std::uint64_t>(request.hops, 1));
          std::visit([&](auto& body) { Serve(reply, hops, std::move(body)); }, request.body);
        });
}

void RaftApi::KvReadV1(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  Admit(reply, *call, bytes, [this, reply, call](json::ForwardRequest request) {
    auto* read = std::get_if<json::ReadRequest>(&request.body);
    if (read == nullptr) return reply.Fail({net::Code::kInvalidArgument, "the body is not a read"});
    context_.node.Read([this, reply, call, keys = std::move(*read)](const node::ReadResult& view) mutable {
      if (view.status != node::ReadStatus::kReady) return reply.Fail(ErrorOfRead(view.status));
      AnswerRead(context_, call, reply.meter(), view, std::move(keys));
    });
  });
}

void RaftApi::Serve(const Reply& reply, std::uint32_t /*hops*/, const json::Ping& /*ping*/) {
  reply.Succeed(ToRaftReply(json::PongJson()));
}

void RaftApi::Serve(const Reply& reply, std::uint32_t /*hops*/, json::ReadRequest read) {
  context_.node.Read([this, reply, read = std::move(read)](node::ReadResult view) mutable {
    if (view.status != node::ReadStatus::kReady) {
      return reply.Succeed(
          ToRaftReply(std::unexpected(json::CanNotForwardJson({std::nullopt, ErrorOfRead(view.status).text}))));
    }
    context_.observer.ReadServed(reply.call(), view);
    view.state = UntilCancelled(std::move(view.state), reply.call());
    // The read runs in the background, because a list may take long.
    reply.SucceedWithWork(context_.lists, true, [view, read = std::move(read), bytes_max = limits_.request_bytes_max] {
      return ToRaftReply(std::visit(ReadAnswer(view, bytes_max), read));
    });
  });
}

void RaftApi::Serve(const Reply& reply, std::uint32_t hops, const json::Join& join) {
  if (auto error = InvalidJoinJson(join)) return reply.Succeed(ToRaftReply(std::unexpected(*std::move(error))));
  ForwardToLeader(reply, hops, ToNodeRequest(join), "join", [](const auto&) { return json::JoinReplyJson(); });
}

void RaftApi::Serve(const Reply& reply, std::uint32_t hops, const json::Leave& leave) {
  pb::ForwardRequest request;
  request.mutable_leave()->set_node_id(leave.node_id.value());
  ForwardToLeader(reply, hops, std::move(request), "leave", [](const auto&) { return json::LeaveReplyJson(); });
}

void RaftApi::Serve(const Reply& reply, std::uint32_t hops, pb::Command command) {
  if (const auto invalid = sm::WhyNotAdmitted(command)) {
    const std::string subject = invalid->subject.empty() ? "forwarded transaction" : invalid->subject;
    return reply.Succeed(
        ToRaftReply(std::unexpected(json::InvalidArgumentJson(subject, {std::nullopt, invalid->reason}))));
  }
  const auto branches = static_cast<std::uint32_t>(command.transaction().operations_size());
  const bool has_else = command.transaction().else_then_size() > 0;
  pb::ForwardRequest request;
  *request.mutable_write() = std::move(command);
  ForwardToLeader(reply, hops, std::move(request), "write", [branches, has_else](const pb::ForwardReply& done) {
    return json::AppliedStateJson(AsKvTransactionReply(done.applied(), branches, has_else));
  });
}

void RaftApi::ForwardToLeader(const Reply& reply, std::uint32_t hops, pb::ForwardRequest request, const char* action,
                              Render render) {
  request.set_hops(hops);
  const auto leaving = request.has_leave() ? std::optional(NodeId(request.leave().node_id())) : std::nullopt;
  context_.node.Forward(
      std::move(request), [this, reply, action, leaving, render = std::move(render)](pb::ForwardReply done) {
        if (sm::AreResponsesOmitted(done.applied())) return reply.Fail(ErrorOfLeftOut(context_.reply_bytes_max));
        if (done.was_no_member()) reply.call().AddHeader(json::kWasNoMemberHeader, "1");
        if (done.error() == pb::FORWARD_OK)
          return reply.SucceedWithJson(std::move(done), limits_.request_bytes_max, render);
        const std::string error = IsLeaveViaSelf(done, leaving) ? LeaveViaSelfJson(done.leader())
                                                                : ForwardErrorJson(done, action, context_.leader_retry);
        reply.Succeed(ToRaftReply(std::unexpected(error)));
      });
}

std::string ForwardErrorJson(const pb::ForwardReply& reply, const std::string& action, Duration leader_retry) {
  switch (reply.error()) {
    case pb::FORWARD_NO_LEADER: return json::CanNotForwardJson({std::nullopt, NoLeaderText(leader_retry)});
    case pb::FORWARD_TOO_MANY_HOPS: return json::CanNotForwardJson({std::nullopt, "max number of forward reached"});
    case pb::FORWARD_IN_PROGRESS: return json::MembershipInProgressJson(std::nullopt, std::nullopt);
    case pb::FORWARD_UNREACHABLE:
      return json::ConnectionErrorJson("the leader can not be reached", {std::nullopt, reply.detail()});
    case pb::FORWARD_BUSY: return json::ConnectionErrorJson("busy, try again", {std::nullopt, reply.detail()});
    case pb::FORWARD_COPY:
    case pb::FORWARD_FEATURE_OFF:
    case pb::FORWARD_NO_SPACE:
    case pb::FORWARD_NOT_A_MEMBER:
    case pb::FORWARD_REFUSED: return RefusalJson(action, reply.detail());
    default:
      return json::ConnectionErrorJson("unknown outcome: the request may or may not take effect",
                                       {std::nullopt, reply.detail()});
  }
}

}  // namespace metasrv::server
