#include "server/health/migration.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/remedy_action.h"

namespace metasrv::server {

std::vector<Finding> FoldMigration(const report::Members& members, std::vector<Finding> findings) {
  std::set<std::uint64_t> upstream;
  std::string list;
  for (const pb::Member& member : members) {
    if (!member.runs_upstream()) continue;
    upstream.insert(member.id());
    list += (list.empty() ? "" : ", ") + std::to_string(member.id()) + " at " + member.address();
  }
  if (upstream.empty()) return findings;

  const auto is_lack_of_voters = [](const Finding& finding) {
    return finding.code == codes::kNoQuorum && finding.remedy.action == Remedy::Action::kStartVoters;
  };
  const bool awaits_majority = std::ranges::any_of(findings, is_lack_of_voters);
  std::erase_if(findings, [&](const Finding& finding) {
    if (finding.code == codes::kNoAnswer) return upstream.contains(finding.node.value());
    if (finding.code == codes::kNotReady) return awaits_majority;
    return is_lack_of_voters(finding) || finding.code == codes::kLastQuorum ||
           finding.code.severity == pb::SEVERITY_NOTICE;
  });

  const std::string who = upstream.size() == 1 ? "node " + list + " still runs" : "nodes " + list + " still run";
  const char* const effect = awaits_majority
                                 ? "Converted nodes wait for a majority. Upstream's majority may be serving meanwhile."
                                 : "The converted nodes are a majority, so upstream may be serving stale data.";
  findings.insert(findings.begin(), {.code = codes::kHalfMigrated,
                                     .node = std::nullopt,
                                     .text = "The cluster is half migrated: " + who + " upstream. " + effect,
                                     .remedy = {Remedy::Action::kFinishMigration}});
  return findings;
}

}  // namespace metasrv::server
