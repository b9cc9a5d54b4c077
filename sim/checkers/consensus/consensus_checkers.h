#pragma once

#include <memory>

#include "io/sim/world.h"
#include "sim/base/probes.h"
#include "sim/checkers/truth/replicas.h"

namespace metasrv::sim {

inline constexpr Property kNoFalseQuarantine = {
    "only a wrong state is quarantined",
    "A node whose rows no fault has touched is never told that its state is wrong.", "docs/decisions/0022"};

// The base of the checkers that each history has. A checker keeps its own state, and reads the history's record.
class ConsensusChecker : public ReplicaObserver {
 public:
  // Everything referenced here outlives the checker.
  struct Context {
    const io::World& world;
    Replicas& replicas;
    Verdict& verdict;
    Probes& probes;
  };

  // Adds this object to the observers of the replicas.
  explicit ConsensusChecker(const Context& context)
      : world_(context.world), replicas_(context.replicas), verdict_(context.verdict), probes_(context.probes) {
    context.replicas.observers().Add(*this);
  }
  ConsensusChecker(const ConsensusChecker&) = delete;
  ConsensusChecker& operator=(const ConsensusChecker&) = delete;

 protected:
  const io::World& world_;
  const Replicas& replicas_;
  Verdict& verdict_;
  Probes& probes_;
};

// Each of these is defined in the file of its name.
[[nodiscard]] std::unique_ptr<ConsensusChecker> MakeStorageChecker(const ConsensusChecker::Context& context);
[[nodiscard]] std::unique_ptr<ConsensusChecker> MakeElectionChecker(const ConsensusChecker::Context& context);
[[nodiscard]] std::unique_ptr<ConsensusChecker> MakeLeadershipChecker(const ConsensusChecker::Context& context);
[[nodiscard]] std::unique_ptr<ConsensusChecker> MakeReplicationChecker(const ConsensusChecker::Context& context);
[[nodiscard]] std::unique_ptr<ConsensusChecker> MakeCorruptionChecker(const ConsensusChecker::Context& context);

}  // namespace metasrv::sim
