// Models the leader's side of a join. It executes the steps that PlanJoin returns, as node/requests/members.cc does.
#include <algorithm>
#include <utility>

#include "tests/lifecycle/explore/process.h"

namespace metasrv::test {
namespace {

using lifecycle::JoinRefusal;
using lifecycle::JoinStep;
using Result = lifecycle::JoinEnded::Result;

Result ResultOf(JoinRefusal refusal) {
  if (refusal == JoinRefusal::kCopy) return Result::kCopy;
  if (refusal == JoinRefusal::kRemoved) return Result::kRemoved;
  return refusal == JoinRefusal::kNeededForQuorum ? Result::kRetry : Result::kRefused;
}

}  // namespace

void Process::OnJoinCall(JoinCall call, Io io) {
  const NodeId node = call.request.node;
  const std::optional<NodeId> leader = raft_.leader();
  if (raft_.leads() && call.request.asks_last_removal) {
    return Send(call.request.address, JoinReply{call.number, {.result = Result::kRetry, .last_removal = LogIndex()}},
                io);
  }
  if (raft_.leads() && (!joins_.contains(node) || raft_.IsIndispensable())) {
    joins_[node] = {.call = std::move(call)};
    return Plan(node, false, io);
  }
  if (!raft_.leads() && leader && addresses_.contains(*leader) && !call.was_forwarded) {
    call.was_forwarded = true;
    return Send(addresses_.at(*leader), call, io);
  }
  Send(call.request.address, JoinReply{call.number, {Result::kRetry}}, io);
}

void Process::Plan(NodeId node, bool table_is_current, Io io) {
  if (!raft_.leads()) return EndJoin(node, Result::kRetry, io);
  Join& join = joins_.at(node);
  lifecycle::JoinFacts facts{.table_is_current = table_is_current};
  if (node_table_.contains(node)) facts.recorded = node_table_.at(node);
  if (addresses_.contains(node)) facts.known = addresses_.at(node);
  const auto plan = PlanJoin(join.call.request, raft_, facts);
  if (!plan) return EndJoin(node, ResultOf(plan.error()), io);
  if (plan->uses_address) addresses_[node] = join.call.request.address;
  join.steps.assign(plan->steps.begin(), plan->steps.end());
  RunStep(node, io);
}

void Process::RunStep(NodeId node, Io io) {
  Join& join = joins_.at(node);
  if (join.steps.empty()) return EndJoin(node, Result::kJoined, io);
  join.request = RequestId(++last_request_);
  join.entry.reset();
  if (join.steps.front() == JoinStep::kRecord) {
    return StepRaft(Propose{{{join.request, RecordCommand(node, join.call.request.address)}}}, io);
  }
  ChangeMembership change = ChangeFor(join.steps.front(), join.call.request);
  change.id = join.request;
  StepRaft(change, io);
}

// Iterates over a copy and looks each join up again, because a step of one join may end others.
void Process::AdvanceJoins(const Output& out, Io io) {
  for (const auto& [node, before] : std::map(joins_)) {
    if (!joins_.contains(node) || joins_.at(node).request != before.request) continue;
    const JoinStep step = before.steps.front();
    const auto done = std::ranges::find(out.membership_done, before.request, &MembershipDone::id);
    const bool has_ended = done != out.membership_done.end();
    if (!raft_.leads() || (has_ended && !Succeeded(step, done->result))) {
      EndJoin(node, Result::kRetry, io);
    } else if (has_ended || (before.entry && before.entry->index < raft_.emitted_end())) {
      joins_.at(node).steps.pop_front();
      if (step == JoinStep::kAwaitNodeTable) {
        Plan(node, true, io);
      } else {
        RunStep(node, io);
      }
    }
  }
}

void Process::EndJoin(NodeId node, Result result, Io io) {
  const JoinCall call = joins_.extract(node).mapped().call;
  Send(call.request.address, JoinReply{call.number, {result}}, io);
}

}  // namespace metasrv::test
