#include "sim/checkers/excuses.h"

#include <string_view>

#include "sim/checkers/invariants/ttl_duration.h"
#include "sim/checkers/process/exit_check.h"

namespace metasrv::sim {
namespace {

bool Excuses(Excuse excuse, const Failure& failure) {
  const std::string_view property = failure.property.name;
  switch (excuse) {
    case Excuse::kNothing: return false;
    case Excuse::kAnyFailure: return true;
    case Excuse::kLivenessFailure: return failure.failure_class == FailureClass::kLiveness;
    case Excuse::kEarlyExpiry: return property == kTtlIsDuration.name;
    case Excuse::kRejectedVoter: return property == kVoterIsNotRejected.name;
  }
  return false;
}

}  // namespace

const LimitRow* FindExcuse(const Probes& probes, const Failure& failure) {
  for (const LimitRow& row : Limits()) {
    if (probes[row.limit] > 0 && Excuses(row.excuse, failure)) return &row;
  }
  return nullptr;
}

}  // namespace metasrv::sim
