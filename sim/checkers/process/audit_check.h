#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kAuditIsComplete = {
    "the audit trail is complete",
    "A node logs each export and each order that changes the cluster before it answers, and its first refusal.",
    "docs/SECURITY.md, Audit trail"};

// Collects the audit lines that one process logs, and checks that the expected ones are among them.
class AuditCheck {
 public:
  // `verdict` must outlive this object.
  AuditCheck(NodeId node, Verdict& verdict) : node_(node), verdict_(verdict) {}

  void OnLine(std::string_view line);
  // Requires an "allowed" line whose action begins with `action`. The line is consumed, because each request must have
  // its own.
  void ExpectAllowed(std::string_view action);
  // Requires that the process has logged any refusal. Refusal lines are rate limited, so not every request has one.
  void ExpectRefused() const;

 private:
  const NodeId node_;
  Verdict& verdict_;
  std::multiset<std::string, std::less<>> allowed_;
  bool has_refused_ = false;
};

}  // namespace metasrv::sim
