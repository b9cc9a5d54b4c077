#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kAuditIsComplete = {
    "the audit trail is complete",
    "A node logs each export and each order that changes the cluster before it answers, and its first refusal.",
    "docs/SECURITY.md, Audit trail"};

// The audit lines of one process.
class AuditCheck {
 public:
  // `verdict` outlives this.
  AuditCheck(NodeId node, Verdict& verdict) : node_(node), verdict_(verdict) {}

  void OnLine(std::string_view line);
  // Takes one line whose action begins with `action`, since each request needs its own.
  void ExpectAllowed(std::string_view action);
  // Refusals are rate limited, so any one counts.
  void ExpectRefused() const;

 private:
  const NodeId node_;
  Verdict& verdict_;
  std::multiset<std::string, std::less<>> allowed_;
  bool has_refused_ = false;
};

}  // namespace metasrv::sim
