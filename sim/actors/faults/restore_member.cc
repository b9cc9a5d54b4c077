#include <algorithm>

#include "sim/actors/faults/framework/fault.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kExportAgeMaxMs = 1500;

class RestoreMember final : public Fault {
 public:
  using Fault::Fault;

  void Strike() override {
    const NodeId machine = tools_.DrawNode();
    if (!tools_.IsExportable(machine) || !cluster_.Ready(machine)) return;
    tools_.Later(tools_.DrawDuration("age", kExportAgeMaxMs), [this, machine, address = cluster_.EndpointOf(machine),
                                                               backup = ExportLines(*cluster_.Find(machine))] {
      if (cluster_.EndpointOf(machine) == address) Import(machine, backup);
    });
  }

 private:
  void Import(NodeId machine, const std::vector<std::string>& backup) {
    // Two plain imports derive the same cluster id, so only a committed record of the first one's directory tells them
    // apart (decision 0056).
    const auto is_distinct = [&](const Membership& membership) {
      const bool began_as_plain_import = options_.import_like != 0 || options_.shared_terms != 0;
      return !began_as_plain_import || RecordOf(membership, cluster_.NodeOf(machine)) != Incarnation();
    };
    if (!tools_.MayLoseDisk(machine) || !std::ranges::all_of(tolerance_.situation().memberships, is_distinct)) return;
    if (cluster_.machine(machine).disk().free_bytes() != UINT64_MAX) return;  // an import refuses a full disk
    tools_.Hit();
    cluster_.Crash(machine);
    cluster_.ImportOwnExport(machine, backup);
    tools_.StartAfter(machine, tools_.DrawDowntime());
  }
};

}  // namespace

extern const FaultKind k_restore_member = {
    .name = "restore_member",
    .group = FaultGroup::kRecurring,
    .line =
        "the directory of a node is replaced by an import of its own earlier export at the same address, and the node "
        "joins again",
    .options = {EveryMs("restore_member_every_ms", 60'000, 1000, 4000)},
    // Some runs get two nodes, because two voters follow special rules for imports.
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (o.learners == 0 && draw.Chance("restore_member.pair", 300'000)) o.nodes = 2;
        },
    .make = Make<RestoreMember>,
};

}  // namespace metasrv::sim
