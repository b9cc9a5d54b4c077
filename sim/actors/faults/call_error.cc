#include <array>
#include <cerrno>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CallError final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node)) return;
    tools_.Hit();
    constexpr std::array kErrors = {EIO, EIO, ENOSPC, EDQUOT, EMFILE};
    const int error = kErrors[tools_.Draw("error", 0, kErrors.size() - 1)];
    cluster_.machine(node).disk().FailCallOfJob(tools_.Draw("calls", 0, 40), error);
  }
};

}  // namespace

extern const FaultKind k_call_error = {
    .name = "call_error",
    .group = FaultGroup::kRecurring,
    .line = "any one file system call of a running node fails; the node copes, or stops and is started again",
    .options = {EveryMs("call_error_every_ms", 200'000, 300, 4000)},
    .themes = {Theme::kDisks},
    .make = Make<CallError>,
};

}  // namespace metasrv::sim
