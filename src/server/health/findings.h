#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/remedy.h"
#include "server/health/codes.h"
#include "server/health/report.h"

// What the operator must know about the members' reports (docs/decisions/0046). The page, `status`, the log and the
// metric render these findings.
namespace metasrv::server {

struct Finding {
  FindingCode code;
  std::optional<std::uint64_t> node;  // none: it is about the cluster, or several members
  std::string text;                   // one sentence
  Remedy remedy;
  std::string topic = {};  // tells findings of one code and member apart, while the figures in their texts change

  friend bool operator==(const Finding&, const Finding&) = default;
};

// The worst ones first. Empty: all is well.
[[nodiscard]] std::vector<Finding> Diagnose(const std::vector<HealthReport>& members);

// The part of Diagnose that one member's report decides alone. A member that is not ready has a warning at least.
[[nodiscard]] std::vector<Finding> DiagnoseMember(const HealthReport& member);

}  // namespace metasrv::server
