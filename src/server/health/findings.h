#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/remedy.h"
#include "server/health/codes.h"
#include "server/health/report.h"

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

// Returns the findings for the cluster, the most severe first. The result is empty if the cluster is healthy.
[[nodiscard]] std::vector<Finding> Diagnose(const std::vector<HealthReport>& members);

// Returns the findings that follow from one member's report alone. A member that is not ready gets at least a warning.
[[nodiscard]] std::vector<Finding> DiagnoseMember(const HealthReport& member);

}  // namespace metasrv::server
