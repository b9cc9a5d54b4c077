#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/remedy.h"
#include "report/member.h"
#include "server/health/codes.h"

// Derives findings, which are the problems that an operator must know about, from the members' health reports
// (docs/decisions/0046). The cluster page, `status`, the log and the metrics all show these findings.
namespace metasrv::server {

struct Finding {
  FindingCode code;
  std::optional<std::uint64_t> node;  // nullopt if the finding concerns the cluster or several members
  std::string text;                   // one sentence
  Remedy remedy;
  // Distinguishes findings with the same code and node. `text` cannot do that, because the numbers in it change.
  std::string topic = {};

  friend bool operator==(const Finding&, const Finding&) = default;
};

struct Diagnosis {
  pb::Verdict verdict;
  std::vector<Finding> findings;  // the most severe first; empty if the cluster is healthy
};

// The verdict is that of the node that has collected `members`: it is "down" unless they show a working leader.
[[nodiscard]] Diagnosis Diagnose(const report::Members& members);
// Returns the verdict as a sentence for the operator.
[[nodiscard]] const char* SummaryOf(pb::Verdict verdict);

// Returns the findings that follow from one member's report alone. A member that is not ready gets at least a warning.
[[nodiscard]] std::vector<Finding> DiagnoseMember(const pb::Member& member);

}  // namespace metasrv::server
