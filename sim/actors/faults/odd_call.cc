#include <algorithm>
#include <string>
#include <vector>

#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/odd_calls.h"

namespace metasrv::sim {
namespace {

constexpr Property kCallsEndAsSpecified = {
    "a call ends as the API says",
    "A call that breaks a rule or a limit is refused with its status, one within the limits is not, a status call "
    "shows the node's state, and a call ends at its deadline.",
    "grpc-api.md §1, §3, §8"};

using net::Code;

constexpr Duration kWatchDeadline = Duration::Millis(80);
// This long after the faults end, every connection has recovered.
constexpr Duration kOddCallsEnd = Duration::Seconds(3);

// Returns whether the call failed for a reason that has nothing to do with its content.
bool IsOverloadOrOutage(const OddCall& odd, const net::CallEnd& end) {
  const std::string& text = end.status.text;
  if (!end.is_from_server || end.status.code == Code::kUnavailable) return true;
  if (odd.code != Code::kUnauthenticated && text.starts_with("token verify failed")) return true;
  if (odd.code == Code::kOk && end.status.code != Code::kInvalidArgument) return !end.status.ok();
  return text.starts_with("too many watches");
}

class OddCalls final : public Fault {
 public:
  OddCalls(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context),
        calls_(MakeOddCalls(options_)),
        clients_(world_, cluster_.streams(), options_),
        readers_(world_, cluster_.streams(), options_, kReader),
        raft_port_clients_(world_, options_, cluster_) {}

  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (open_ > 0 || !cluster_.Running(node)) return;
    tools_.Hit();
    ++open_;
    const OddCall& odd = calls_[tools_.Draw("which", 0, calls_.size() - 1)];
    ApiCall call = odd.call;
    call.operation = last_operation_ = cluster_.NewOperation();
    // Adds a call with an earlier deadline. When that deadline passes, the node must not forget the later one.
    if (odd.code == Code::kDeadlineExceeded) {
      clients_.Ask(node, {.method = "GetClientInfo", .messages = {""}, .headers = {{"grpc-timeout", "20m"}}},
                   [](const auto&...) {});
    }
    const Instant began = cluster_.machine(node).clock().Now();
    ClientsOf(odd.caller)
        .Ask(node, std::move(call),
             [this, &odd, node, began, sent = world_.now(), restart_count = cluster_.Incarnation(node)](
                 const auto& end, const auto& messages) {
               --open_;
               // The node's clock runs ahead after a leap, and behind after a freeze.
               const Duration took = std::max(cluster_.machine(node).clock().Now() - began, world_.now() - sent);
               if (IsOverloadOrOutage(odd, end)) return;
               Check(odd, end, messages, took);
               if (cluster_.Running(node) && cluster_.Incarnation(node) == restart_count)
                 CheckAudit(odd, checkers_.AuditOf(node));
             });
    awaits_deadline_ = odd.code == Code::kDeadlineExceeded;
  }

  void End() override {
    world_.After(kOddCallsEnd, [this] {
      if (open_ > 0 && awaits_deadline_) tools_.Broken(kCallsEndAsSpecified, "a watch outlives its deadline");
    });
  }

 private:
  ApiClients& ClientsOf(OddCall::Caller caller) {
    if (caller == OddCall::Caller::kTool) return raft_port_clients_;
    return caller == OddCall::Caller::kReader ? readers_ : clients_;
  }

  static void CheckAudit(const OddCall& odd, AuditCheck& audit) {
    if (!odd.audited.empty()) audit.ExpectAllowed(odd.audited);
    if (odd.code == Code::kUnauthenticated || odd.code == Code::kPermissionDenied) audit.ExpectRefused();
  }

  void Check(const OddCall& odd, const net::CallEnd& end, const std::vector<std::string>& messages, Duration took) {
    const auto broken = [&](const std::string& what) { tools_.Broken(kCallsEndAsSpecified, odd.call.method + what); };
    if (!odd.refusal.empty() && end.status.text.contains(odd.refusal)) return;
    if (end.status.code != odd.code || !end.status.text.contains(odd.text)) {
      return broken(" ends with " + std::to_string(std::to_underlying(end.status.code)) + " \"" + end.status.text +
                    "\" instead of " + std::to_string(std::to_underlying(odd.code)) + " \"" + odd.text + "\"");
    }
    if (odd.code == Code::kDeadlineExceeded && took < kWatchDeadline) return broken(" ends before its deadline");
    if (!odd.answer.empty() && (messages.empty() || !messages.front().contains(odd.answer))) {
      return broken(" is answered without " + odd.answer);
    }
    const auto expected = checkers_.ledger().status_answers.extract(last_operation_);
    if (end.status.ok() && !expected.empty() && expected.mapped() != messages)
      broken(" does not show the node's state");
  }

  const std::vector<OddCall> calls_;
  std::uint64_t last_operation_ = 0;
  int open_ = 0;
  bool awaits_deadline_ = false;  // The open call is expected to end with DEADLINE_EXCEEDED.
  ApiClients clients_;
  ApiClients readers_;
  ApiClients raft_port_clients_;
};

}  // namespace

extern const FaultKind k_odd_call = {
    .name = "odd_call",
    .group = FaultGroup::kOperators,
    .line = "a client makes a call that is malformed, unauthorised, at or beyond a limit, or about the node's status",
    .options = {EveryMs("odd_call_every_ms", 120'000, 30, 400)},
    .make = Make<OddCalls>,
};

}  // namespace metasrv::sim
