#pragma once

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {

// What a person asked for beside the drawn faults (RunOptions::orders).
class OrderedFaults final : public Fault {
 public:
  using Fault::Fault;
  void Start() override;

 private:
  void CarryOut(const Order& order);
};

inline constexpr FaultKind kOrderedFaults = {.name = "order", .line = "what a person asked for"};

}  // namespace metasrv::sim
