// How the workload asks over connections, as programs do.

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sim/checkers/error_check.h"
#include "sim/checkers/histories.h"
#include "sim/workload/api_requests.h"
#include "sim/workload/workload.h"
#include "sim/world/story.h"

namespace metasrv::sim {

namespace {

constexpr io::DrawKind kImpatience("client.impatience");
constexpr io::DrawKind kAsTool("client.as_tool");

bool HasEmptyResponse(const pb::AppliedState& reply) {
  const auto is_empty = [](const std::string& response) { return response.empty(); };
  return std::ranges::any_of(reply.transaction().responses(), is_empty) ||
         std::ranges::any_of(reply.kv_transaction().responses(), is_empty);
}

}  // namespace

bool Workload::GoesAsTool(Oracle::Token token) {
  return tools_ && world_.draws().ChanceAt(kAsTool, 0, token, static_cast<std::uint32_t>(options_.api_tool_ppm));
}

void Workload::Call(NodeId node, ApiCall call, bool as_tool, ApiClients::Answered done) {
  pending_[call.operation].over_api = true;
  Prng prng(world_.draws().RawAt(kImpatience, 0, call.operation));
  if (!stopped_) MakeImpatient(call, options_, prng);
  probes_.Hit(Probe::k_api_tool_call, as_tool ? 1 : 0);
  const std::string method = call.method;
  (as_tool ? tools_ : api_)
      ->Ask(node, std::move(call),
            [this, method, as_tool, done = std::move(done)](const auto& end, const auto& messages) {
              if (!as_tool && end.was_told && !end.status.ok()) CheckError(method, end.status, options_, verdict_);
              if (end.status.code == net::Code::kCancelled) probes_.Hit(Probe::k_api_cancelled);
              if (end.status.code == net::Code::kDeadlineExceeded) probes_.Hit(Probe::k_api_deadline_exceeded);
              done(end, messages);
            });
}

bool Workload::WriteOverApi(NodeId node, const pb::Command& command, Oracle::Token token,
                            std::function<void(bool)> done) {
  if (!api_) return false;
  const bool as_tool = command.request_id().empty() && GoesAsTool(token);
  auto call = as_tool ? ToToolCall(token, command) : ToCall(token, command);
  if (!call) return false;
  Call(node, *std::move(call), as_tool,
       [this, node, epoch = histories_.Epoch(node), token, command, as_tool, done = std::move(done)](
           const auto& end, const auto& messages) {
         pending_.erase(token);
         const ApiWriteEnd ended = ToWriteEnd(command, as_tool, end, messages);
         probes_.Hit(Probe::k_api_not_reached, end.was_taken ? 0 : 1);
         EndApiWrite(histories_.OfWrite(token, node, epoch), token, command, ended);
         done(ended.result.ok());
       });
  return true;
}

void Workload::EndApiWrite(Branch& branch, Oracle::Token token, const pb::Command& command, const ApiWriteEnd& end) {
  Oracle& oracle = histories_.End(token, branch);
  const bool trusted = branch.TrustsReply(token);
  if (HasEmptyResponse(end.result.reply.applied()))
    verdict_.Broken(kErrorsAreDocumented, "a reply lacks its responses");
  oracle.OnWriteDone(token, end.result, trusted && !end.json);
  if (world_.trace().detailed()) world_.trace().Describe(AnswerStory(end.result));
  if (trusted && end.json) {
    oracle.OnReplyText(token, *end.json, [&](const pb::AppliedState& reply) {
      return ExpectedReplyText(command, end.is_of_tool, reply);
    });
  }
  probes_.Hit(Probe::k_api_write, end.result.ok() ? 1 : 0);
  probes_.Hit(Probe::k_api_unknown, end.result.reply.error() == pb::FORWARD_UNKNOWN ? 1 : 0);
  CountWrite(end.result);
  LearnFrom(end.result);
}

bool Workload::ReadOverApi(NodeId node, const ReadPlan& plan, Oracle::Token token, std::function<void(bool)> done) {
  if (!api_) return false;
  const ReadPlan first = FirstOf(plan);
  ApiCall call = ToCall(token, first);
  const bool as_tool = call.method == "KvReadV1" && GoesAsTool(token);
  if (as_tool) call = ToToolCall(std::move(call));
  const bool is_text = call.method == "Forward";
  Branch& asked = histories_.Of(node);
  Call(node, std::move(call), as_tool,
       [this, node, token, first, is_text, &asked, floor = asked.judges.read_time().floor(), done = std::move(done)](
           const auto& end, const auto& messages) {
         pending_.erase(token);
         const auto& served = cluster_.api_ledger().reads;
         if (const auto view = served.find(token); view != served.end() && view->second.branch == &asked) {
           asked.judges.read_time().OnServed(node, view->second.now, floor);
         }
         const bool is_whole = end.status.ok() && FinishApiRead(token, first, is_text, messages);
         probes_.Hit(is_whole ? Probe::k_api_read : Probe::k_api_read_failed);
         if (!is_whole) EndWithoutAnswer(token).OnReadFailed(token);
         done(is_whole);
       });
  return true;
}

bool Workload::FinishApiRead(Oracle::Token token, const ReadPlan& plan, bool is_text,
                             const std::vector<std::string>& messages) {
  const auto served = cluster_.api_ledger().reads.extract(token);
  if (served.empty() || !served.mapped().is_trusted) return false;
  Branch& branch = *served.mapped().branch;
  ReadSeen seen = ToSeen(plan, served.mapped(), is_text ? std::vector<std::string>() : messages);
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
