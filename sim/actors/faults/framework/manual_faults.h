#pragma once

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {

// Injects the faults that a user has requested explicitly (RunOptions::orders), in addition to the drawn ones.
class ManualFaults final : public Fault {
 public:
  using Fault::Fault;
  void Start() override;

 private:
  void Inject(const ManualFault& fault);
};

inline constexpr FaultKind kManualFaults = {.name = "order", .line = "what a person asked for"};

}  // namespace metasrv::sim
