// The part of Workload that sends its operations as gRPC calls, and reports their outcomes to the oracle.

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sim/actors/workload/api_requests.h"
#include "sim/actors/workload/story.h"
#include "sim/actors/workload/workload.h"
#include "sim/checkers/error_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/model/admission.h"

namespace metasrv::sim {

namespace {

constexpr io::DrawKind kEarlyCancel("client.impatience");
constexpr io::DrawKind kAsTool("client.as_tool");

bool HasEmptyResponse(const pb::AppliedState& reply) {
  const auto is_empty = [](const std::string& response) { return response.empty(); };
  return std::ranges::any_of(reply.transaction().responses(), is_empty) ||
         std::ranges::any_of(reply.kv_transaction().responses(), is_empty);
}

}  // namespace

ApiRoute Workload::RouteTo(NodeId node, Oracle::Token token, bool may_use_raft_port) {
  const bool as_tool = may_use_raft_port && tools_ &&
                       world_.draws().ChanceAt(kAsTool, 0, token, static_cast<std::uint32_t>(options_.api_tool_ppm));
  probes_.Hit(Probe::k_api_tool_call, as_tool ? 1 : 0);
  return {as_tool ? *tools_ : api_, node, [this](ApiCall& call) {
            Prng prng(world_.draws().RawAt(kEarlyCancel, 0, call.operation));
            if (!stopped_) MaybeCancelEarly(call, options_, prng);
          }};
}

Oracle::Token Workload::Begin(bool write) {
  const Oracle::Token token = histories_.Begin(write);
  pending_[token] = world_.now();
  return token;
}

void Workload::Call(const ApiRoute& route, ApiCall call, const Refusals& refusals, ApiClients::Answered done) {
  route.prepare(call);
  auto on_end = [this, token = call.operation, method = call.method, as_tool = route.clients.calls_raft_ports(),
                 refusals, done = std::move(done)](const net::CallEnd& end, const std::vector<std::string>& messages) {
    const Instant since = pending_.extract(token).mapped();
    if (ordinary_ != nullptr) ordinary_->OnWaited("operation " + std::to_string(token), since, world_.now());
    if (!as_tool && end.is_from_server && !end.status.ok())
      CheckError(method, end.status, options_, verdict_, refusals);
    if (end.status.code == net::Code::kInvalidArgument) probes_.Hit(Probe::k_invalid_write_refused);
    if (end.status.code == net::Code::kCancelled) probes_.Hit(Probe::k_api_cancelled);
    if (end.status.code == net::Code::kDeadlineExceeded) probes_.Hit(Probe::k_api_deadline_exceeded);
    done(end, messages);
  };
  route.clients.Ask(route.node, std::move(call), std::move(on_end));
}

void Workload::SendWrite(const ApiRoute& route, const pb::Command& command, Oracle::Token token, Ended done) {
  const NodeId node = route.node;
  if (world_.trace().detailed()) world_.Remark(io::MarkKind::kAsked, node, {}, token, DescribeRequest(command));
  histories_.OnSent(token, command);
  const bool as_tool = route.clients.calls_raft_ports();
  Call(route, as_tool ? ToToolCall(token, command) : ToCall(token, command),
       {ModelRefusalOf(command), NeedsCascadeSwitch(command), HasDeleteFirst(command)},
       [this, node, epoch = histories_.Epoch(node), token, command, as_tool, done = std::move(done)](
           const auto& end, const auto& messages) {
         ApiWriteEnd ended = ToWriteEnd(command, as_tool, end, messages);
         if (const auto entry = checkers_.ledger().entries.extract(token)) ended.result.entry = entry.mapped();
         probes_.Hit(Probe::k_api_not_reached, end.may_have_run ? 0 : 1);
         EndApiWrite(histories_.OfWrite(token, node, epoch), token, command, ended);
         done(end, ended.result.ok());
       });
}

void Workload::EndApiWrite(Branch& branch, Oracle::Token token, const pb::Command& command, const ApiWriteEnd& end) {
  Oracle& oracle = histories_.End(token, branch);
  const bool trusted = branch.TrustsReply(token);
  if (HasEmptyResponse(end.result.reply.applied()))
    verdict_.Broken(kErrorsAreDocumented, "a reply lacks its responses");
  oracle.OnWriteDone(token, end.result, trusted && !end.json);
  if (world_.trace().detailed()) world_.trace().Describe(DescribeResponse(end.result));
  if (end.result.reply.detail().contains(kCascadesAreOff)) {
    probes_.Hit(Probe::k_cascade_refused_by_switch);
    // A refusal leaves no entry, so nothing tells which of several clusters has refused.
    if (histories_.all().size() == 1) oracle.OnRefusedBySwitch(token);
  }
  if (trusted && end.json) {
    oracle.OnReplyText(token, *end.json, [&](const pb::AppliedState& reply) {
      if (reply.kv().has_prev() && reply.kv().result().seq() == reply.kv().prev().seq())
        probes_.Hit(Probe::k_upsert_refused);
      return ExpectedReplyText(command, end.is_of_tool, reply);
    });
  }
  CountWrite(end.result);
  LearnFrom(end.result);
}

void Workload::SendRead(const ApiRoute& route, const ReadPlan& plan, Oracle::Token token, Ended done) {
  if (world_.trace().detailed()) world_.Remark(io::MarkKind::kAsked, route.node, {}, token, DescribeRequest(plan));
  ApiCall call = ToCall(token, plan);
  if (route.clients.calls_raft_ports()) call = ToToolCall(std::move(call));
  const bool is_text = call.method == "Forward";
  Call(route, std::move(call), {},
       [this, token, plan, is_text, done = std::move(done)](const auto& end, const auto& messages) {
         const bool is_whole = end.status.ok() && FinishApiRead(token, plan, is_text, messages);
         if (!end.status.ok()) probes_.Hit(messages.empty() ? Probe::k_read_refused : Probe::k_stream_broken);
         if (!is_whole) histories_.End(token, histories_.main()).OnReadFailed(token);
         done(end, is_whole);
       });
}

bool Workload::FinishApiRead(Oracle::Token token, const ReadPlan& plan, bool is_text,
                             const std::vector<std::string>& messages) {
  const auto served = checkers_.ledger().reads.extract(token);
  if (served.empty() || !served.mapped().is_trusted) return false;
  Branch& branch = *served.mapped().branch;
  ReadSeen seen = ToReadSeen(plan, served.mapped(), is_text ? std::vector<std::string>() : messages);
  if (is_text) {
    meta::RaftReply reply;
    CHECK(messages.size() == 1 && reply.ParseFromString(messages.front()));
    if (reply.error().contains("larger than one message may be")) return false;
    branch.oracle.OnReadText(token, reply.data(), seen);
  }
  FinishRead(branch, token, plan, seen);
  return true;
}

}  // namespace metasrv::sim
