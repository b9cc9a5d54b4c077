#include <algorithm>

#include "sim/actors/faults/framework/fault.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kAfter = {"trial_restore_after_ms", "of faults, at most", Sometimes(50'000, 100, 3000)};
constexpr Duration kTrialPoll = Duration::Millis(50);

class TrialRestore final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    tools_.Later(tools_.DrawDuration("after", tools_.Rate()), [this] { Restore(); });
  }

 private:
  void Restore() {
    const NodeId source = tools_.DrawNode();
    if (!tools_.IsExportable(source)) return Start();
    tools_.Hit();
    const NodeSet& nodes = cluster_.nodes();
    const std::size_t count = tools_.Draw("members", 1, std::min<std::size_t>(nodes.size(), 2));
    machines_ = cluster_.AddRestoredCluster(ExportLines(*cluster_.Find(source)),
                                            NodeSet(nodes.begin(), nodes.begin() + static_cast<std::ptrdiff_t>(count)));
    StartAll();
    if (count < nodes.size()) WhenReady([this, node = nodes[count]] { Grow(node); });
  }

  // Adds a node to the restored cluster. The node has the same id as a node of the original.
  void Grow(NodeId node) {
    machines_.push_back(cluster_.AddNeighbour(node, machines_.front()));
    StartAll();
    WhenReady([this] { Wipe(); });
  }

  void Wipe() {
    tools_.Hit("trial_grown");
    const NodeId machine = machines_[tools_.Draw("wiped", 1, machines_.size() - 1)];
    cluster_.Crash(machine);
    cluster_.WipeDisk(machine);
    truth_.histories().Assign(machine, truth_.histories().Of(machines_.front()));
    cluster_.Start(machine);
    WhenReady([this] { tools_.Hit("trial_refilled"); });
  }

  void StartAll() {
    operator_.SetJoinGroup(machines_);
    for (const NodeId machine : machines_) cluster_.Start(machine);
  }

  void WhenReady(const std::function<void()>& then) {
    if (std::ranges::all_of(machines_, [this](NodeId machine) { return cluster_.Ready(machine); })) return then();
    tools_.Later(kTrialPoll, [this, then] { WhenReady(then); });
  }

  NodeSet machines_;
};

}  // namespace

extern const FaultKind k_trial_restore = {
    .name = "trial_restore",
    .group = FaultGroup::kOperators,
    .line =
        "a new cluster with the same node ids, secret and bucket is made of a backup beside the original; it grows, "
        "and one of its disks is wiped",
    .options = {kAfter},
    .more_probes = {"trial_grown", "trial_refilled"},
    .make = Make<TrialRestore>,
};

}  // namespace metasrv::sim
