// Checks that a leader sends a snapshot whenever a follower waits for one.
#include <optional>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kSnapshotQueueMoves = {
    "the queue of snapshots moves", "While a follower waits for its leader's snapshot, that leader is sending one.",
    "docs/decisions/0017"};
constexpr Duration kSampleInterval = Duration::Millis(20);
// A leader may be between two transfers in one sample, or wait for a backlog of its own loop.
constexpr int kIdleSamplesMax = 5;

class TransferChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (event.kind == TraceKind::kSnapshotSendQueued) SampleLater(machine, NodeId(event.a), 0);
  }

 private:
  // The timer runs on the process's own loop, so it ends with the process, and stands still while that is paused.
  void SampleLater(NodeId machine, NodeId follower, int idle_samples) {
    cluster_.machine(machine).loop().RunAt(NowOn(machine) + kSampleInterval, [=, this] {
      const node::Node& node = *cluster_.Find(machine);
      const auto* leader = std::get_if<Leader>(&node.raft().core().role());
      const Progress* progress = leader != nullptr ? leader->tracker.Find(follower) : nullptr;
      if (progress == nullptr || progress->mode() != Progress::Mode::kSnapshot || cluster_.Stopping(machine)) return;
      std::optional<NodeId> receiver;
      context_.world.OffLoop([&] { receiver = node.status().sending_to; });
      if (receiver == follower) return;
      if (idle_samples == kIdleSamplesMax)
        return verdict_.NotLive(kSnapshotQueueMoves,
                                Name(machine) + " sends nothing, and " + Name(follower) + " waits");
      SampleLater(machine, follower, receiver ? 0 : idle_samples + 1);
    });
  }
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeTransferChecker(const ProcessChecker::Context& context) {
  return std::make_unique<TransferChecker>(context);
}

}  // namespace metasrv::sim
