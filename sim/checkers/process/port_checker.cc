// Checks that the gRPC ports stay within their budgets and deadlines, and release everything when they close.
#include <algorithm>
#include <map>
#include <string>

#include "sim/checkers/error_check.h"
#include "sim/checkers/process/port_check.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

class PortChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) override { largest_responses_[machine] = 0; }
  void OnResponseSent(NodeId machine, std::size_t bytes) override {
    largest_responses_[machine] = std::max(largest_responses_[machine], bytes);
  }

  // A stream below its buffer limit gets one more batch, while another may be in preparation. A handshake's reply is
  // not reported as a response, so it has its own allowance.
  void OnSessionActive(NodeId machine, const PortUsage& usage, const net::ServerSession& session) override {
    constexpr std::size_t kHandshakeBytes = 256;
    if (usage.port != server::PortName::kClient) return;
    const std::size_t call_bytes_max =
        port_.session.high_water_bytes + 2 * largest_responses_[machine] + kHandshakeBytes;
    CheckUnreadAnswers(session, usage.intake, call_bytes_max, verdict_);
  }

  void OnCallStarted(NodeId machine, std::uint64_t /*operation*/, server::CallKind /*kind*/,
                     const PortUsage& usage) override {
    if (usage.intake.bytes() <= port_.intake_bytes &&
        usage.connections - std::min(usage.connections, kClientReserve) <= connections_max_)
      return;
    verdict_.Broken(kPortsKeepBudgets, Name(machine) + " has " + std::to_string(usage.connections) +
                                           " connections of clients, and " + std::to_string(usage.intake.bytes()) +
                                           " bytes of their requests");
  }

  void OnWriteEnded(NodeId machine, const EndedWrite& write) override {
    CheckWriteWait(machine, write.outcome, write.ended - write.began, options_, verdict_);
  }

  void OnPortClosed(NodeId machine, const PortUsage& usage) override {
    const std::string port = usage.port == server::PortName::kClient ? "the client port of " : "the raft port of ";
    CheckPortReleased(port + Name(machine), usage.intake, usage.connections, verdict_);
  }

 private:
  const server::GrpcPortOptions port_ = ClientPortOf(options_);
  const std::size_t connections_max_ = ClientConnectionsMax(options_);
  std::map<NodeId, std::size_t> largest_responses_;  // By machine, in bytes, of the present process.
};

}  // namespace

std::unique_ptr<ProcessChecker> MakePortChecker(const ProcessChecker::Context& context) {
  return std::make_unique<PortChecker>(context);
}

}  // namespace metasrv::sim
