// How the workload asks over connections, as programs do.

#include <utility>

#include "sim/checkers/histories.h"
#include "sim/workload/api_requests.h"
#include "sim/workload/workload.h"
#include "sim/world/story.h"

namespace metasrv::sim {

bool Workload::WriteOverApi(NodeId node, const pb::Command& command, Oracle::Token token,
                            std::function<void(bool)> done) {
  if (!api_) return false;
  auto call = ToCall(token, command);
  if (!call) return false;
  pending_[token].over_api = true;
  api_->Ask(node, *std::move(call),
            [this, node, epoch = histories_.Epoch(node), token, command, done = std::move(done)](const auto& end,
                                                                                                 const auto& messages) {
              pending_.erase(token);
              const node::Outcome result = ToResult(command, end, messages);
              Branch& branch = histories_.OfWrite(token, node, epoch);
              Oracle& oracle = histories_.End(token, branch);
              const bool trusted = !branch.judges.EverRotten();
              const bool is_applied = result.ok();
              oracle.OnWriteDone(token, result, trusted && !command.has_upsert_kv());
              if (world_.trace().detailed()) world_.trace().Describe(AnswerStory(result));
              if (is_applied && trusted && command.has_upsert_kv()) oracle.OnUpsertText(token, UpsertText(messages));
              probes_.Hit(Probe::k_api_write, is_applied ? 1 : 0);
              probes_.Hit(Probe::k_api_unknown, result.reply.error() == pb::FORWARD_UNKNOWN ? 1 : 0);
              probes_.Hit(Probe::k_api_not_reached, end.was_taken ? 0 : 1);
              CountWrite(result);
              LearnFrom(result);
              done(is_applied);
            });
  return true;
}

bool Workload::ReadOverApi(NodeId node, const ReadPlan& plan, Oracle::Token token, std::function<void(bool)> done) {
  if (!api_) return false;
  const ReadPlan first = FirstOf(plan);
  pending_[token].over_api = true;
  api_->Ask(node, ToCall(token, first),
            [this, token, first, done = std::move(done)](const auto& end, const auto& messages) {
              pending_.erase(token);
              const auto served = cluster_.api_ledger().reads.extract(token);
              const bool is_whole = end.status.ok() && !served.empty() && served.mapped().is_trusted;
              probes_.Hit(is_whole ? Probe::k_api_read : Probe::k_api_read_failed);
              if (is_whole) {
                FinishRead(*served.mapped().branch, token, first, ToSeen(first, served.mapped(), messages));
              } else {
                EndWithoutAnswer(token).OnReadFailed(token);
              }
              done(is_whole);
            });
  return true;
}

}  // namespace metasrv::sim
