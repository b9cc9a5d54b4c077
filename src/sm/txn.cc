#include "sm/txn.h"

#include <string>
#include <utility>

#include "sm/operations.h"
#include "sm/predicate.h"

namespace metasrv::sm {
namespace {

using Operations = google::protobuf::RepeatedPtrField<meta::TxnOp>;

void RunAll(const EntryContext& entry, const Operations& operations, TxnResponses& responses) {
  const bool responds = entry.room.is_awaited();
  if (responds) responses.Reserve(operations.size());
  for (const meta::TxnOp& operation : operations) {
    if (entry.state.meter().is_exhausted()) return;
    std::string response = RunOperation(entry, operation);
    if (responds) responses.Add(std::move(response));
  }
  if (entry.room.is_exceeded()) OmitResponses(responses);
}

bool AllHold(Overlay& state, const google::protobuf::RepeatedPtrField<meta::TxnCondition>& conditions) {
  for (const meta::TxnCondition& condition : conditions) {
    if (!Holds(state, condition)) return false;
  }
  return true;
}

}  // namespace

void RunTransaction(const EntryContext& entry, const meta::TxnRequest& request, pb::EncodedTxnReply& reply) {
  for (int i = 0; i < request.operations_size(); ++i) {
    const meta::ConditionalOperation& branch = request.operations(i);
    if (branch.has_predicate() && !Holds(entry.state, branch.predicate())) continue;
    reply.set_success(true);
    reply.set_execution_path("operation:" + std::to_string(i));
    return RunAll(entry, branch.operations(), *reply.mutable_responses());
  }
  const bool then = AllHold(entry.state, request.condition());
  reply.set_success(then);
  reply.set_execution_path(then ? "then" : "else");
  RunAll(entry, then ? request.if_then() : request.else_then(), *reply.mutable_responses());
}

void RunKvTransaction(const EntryContext& entry, const pb::KvTxn& request, pb::EncodedKvTxnReply& reply) {
  for (int i = 0; i < request.branches_size(); ++i) {
    const pb::KvTxnBranch& branch = request.branches(i);
    if (!Holds(entry.state, branch.predicate())) continue;
    reply.set_executed_branch(static_cast<std::uint32_t>(i));
    return RunAll(entry, branch.operations(), *reply.mutable_responses());
  }
}

}  // namespace metasrv::sm
