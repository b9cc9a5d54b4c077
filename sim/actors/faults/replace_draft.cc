#include <optional>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// A node prepares a large entry for applying before the entry is committed, so a new leader can replace the entry
// meanwhile.
class ReplacePreparedEntry final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const std::optional<NodeId> leader = truth_.Leader();
    if (deposed_ || !leader) return;
    tools_.Hit();
    deposed_ = leader;
    prepare_end_ = Instant();
    cluster_.network().Isolate(*leader);
    tools_.Write(*leader);
    tools_.Later(tools_.FailoverTime(), [this, leader] { cluster_.network().Isolate(*leader, false); });
    tools_.Later(tools_.FailoverTime() * 2, [this] { deposed_.reset(); });
  }
  Duration OnJob(NodeId node, server::Lane lane) override {
    if (node != deposed_ || lane != server::Lane::kApply || prepare_end_ > world_.now()) return {};
    const Duration delay = tools_.DrawDuration("draft", 4 * options_.election_max_ms);
    prepare_end_ = world_.now() + delay;
    return delay;
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (node == deposed_ && event.kind == TraceKind::kLogTruncated && prepare_end_ > world_.now())
      tools_.Hit("replaced_while_drafted");
  }

 private:
  std::optional<NodeId> deposed_;
  Instant prepare_end_;
};

}  // namespace

extern const FaultKind k_replace_draft = {
    .name = "replace_draft",
    .group = FaultGroup::kRecurring,
    .line = "a leader is cut off with an entry that it prepares slowly for applying, until its successor replaces that",
    .options = {EveryMs("replace_draft_every_ms", 50'000, 300, 1500)},
    .more_probes = {"replaced_while_drafted"},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& o) { o.knobs.at("node.large_entry_bytes") = 1; },
    .make = Make<ReplacePreparedEntry>,
};

}  // namespace metasrv::sim
