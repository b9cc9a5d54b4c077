// Checks what a node reports of its own state and members, and records the expected answers to its status calls.
#include <string>

#include "sim/checkers/invariants/membership_rule.h"
#include "sim/checkers/process/expected_status.h"
#include "sim/checkers/process/process_checkers.h"
#include "sim/checkers/process/status_check.h"

namespace metasrv::sim {
namespace {

class StatusChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnSnapshotAdopted(NodeId machine) override {
    CheckStatus(machine, cluster_.Find(machine)->status(), cluster_.storage(machine).state(), verdict_);
  }

  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (event.kind == TraceKind::kPromoted && cluster_.LearnsOnly(NodeId(event.a)))
      verdict_.Broken(kLearnersStay, Name(machine) + " promotes " + Name(NodeId(event.a)));
  }

  void OnRequest(NodeId machine, std::uint64_t operation, std::string_view method, std::string_view bytes) override {
    auto& answers = context_.ledger.status_answers;
    if (method == "MemberList") answers[operation] = ExpectedMemberList(cluster_.storage(machine).IssuedState());
    if (method != "SnapshotKeysLayout") return;
    meta::KeysLayoutRequest request;
    std::vector<std::string>& messages = answers[operation];
    if (cluster_.Find(machine)->status().snapshot && request.ParseFromString(std::string(bytes)))
      messages = ExpectedKeysLayout(cluster_.storage(machine).IssuedState(), request);
  }
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeStatusChecker(const ProcessChecker::Context& context) {
  return std::make_unique<StatusChecker>(context);
}

}  // namespace metasrv::sim
