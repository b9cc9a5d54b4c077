#include "server/health/finding_log.h"

#include <algorithm>
#include <utility>

namespace metasrv::server {
namespace {

// Returns whether a worse finding in `findings` masks `absent`, so that it is unknown whether `absent` still holds.
bool IsMasked(const Finding& absent, const std::vector<Finding>& findings) {
  return std::ranges::any_of(findings, [&](const Finding& other) {
    const bool is_outage = other.code == codes::kNoQuorum || other.code == codes::kNoLeader;
    return (is_outage && (!absent.node || absent.code == codes::kNoReads)) ||
           (other.code == codes::kNoAnswer && other.node == absent.node);
  });
}

}  // namespace

void FindingLog::OnPoll(const std::vector<Finding>& findings, Instant now) {
  std::map<Key, OpenFinding> before = std::exchange(open_, {});
  for (const Finding& finding : findings) {
    const Key key{finding.code.name, finding.node, finding.topic};
    const auto known = before.extract(key);
    if (known && !known.mapped().is_logged)
      Write(finding.code,
            "began: " + WithAdvice(finding.text.substr(0, finding.text.rfind('.')), finding.remedy, site_));
    open_.emplace(key, OpenFinding{finding, known ? known.mapped().since : now, !known.empty()});
  }
  for (const auto& [key, open] : before) {
    if (!open.is_logged) continue;
    if (IsMasked(open.finding, findings)) {
      open_.emplace(key, open);
    } else {
      Write(open.finding.code, "ended after " + std::to_string(((now - open.since).millis() + 500) / 1000) +
                                   " s. It was: " + open.finding.text);
    }
  }
}

void FindingLog::Write(const FindingCode& code, const std::string& rest) {
  const std::string line = "Finding " + std::string(code.name) + " " + rest;
  if (code.severity == pb::SEVERITY_NOTICE) return log_.Info(line);
  code.severity == pb::SEVERITY_WARNING ? log_.Warn(line) : log_.Error(line);
}

}  // namespace metasrv::server
