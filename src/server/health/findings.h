#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/health/codes.h"
#include "server/health/report.h"

// The one place that decides what is healthy (docs/decisions/0046). The page, `status`, readiness and the metric render
// its findings.
namespace metasrv::server {

struct Finding {
  FindingCode code;
  std::optional<std::uint64_t> node;  // none: it is about the cluster, or several members
  std::string text;                   // one sentence
  std::string remedy;
  std::string reason = {};  // for /v1/ready, if the code names a check

  friend bool operator==(const Finding&, const Finding&) = default;
};

// The worst ones first. Empty: all is well.
[[nodiscard]] std::vector<Finding> Diagnose(const std::vector<HealthReport>& members);

// The part of Diagnose that one member's report decides alone.
[[nodiscard]] std::vector<Finding> DiagnoseMember(const HealthReport& member);

}  // namespace metasrv::server
