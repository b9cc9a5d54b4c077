#include "sim/checkers/reports/findings_check.h"

#include <algorithm>

#include "report/json.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr Property kOutageIsUrgent = {"an outage has an urgent finding",
                                      "While no node leads a quorum, a running node shows an urgent finding.",
                                      "docs/reference/findings.md"};
constexpr Property kFindingsEnd = {
    "a repaired cluster has no finding",
    "Once every fault is repaired, the members end without a warning or an urgent finding about their present state.",
    "docs/reference/findings.md"};

}  // namespace

bool DescribesPresent(std::string_view code, std::string_view severity) {
  const bool is_of_past =
      code == "repeated_corruption" || code == "states_differ" || code == "log_time_ahead" || code == "at_limit";
  return severity != "notice" && !is_of_past && !code.starts_with("archive");
}

Goal OutageIsUrgent(Cluster& cluster) {
  const auto missing = [&cluster] {
    const auto is_urgent = [](const auto& finding) { return finding.code.severity == pb::SEVERITY_URGENT; };
    const auto runs = [&cluster](NodeId node) { return cluster.Running(node); };
    std::string silent;
    for (const NodeId id : cluster.ids()) {
      if (!cluster.Running(id)) continue;
      const Raft& raft = cluster.Find(id)->raft();
      const NodeSet voters = raft.membership().Voters();
      const bool serves = raft.leads() && 2 * std::ranges::count_if(voters, runs) > std::ssize(voters);
      if (serves || std::ranges::any_of(cluster.FindingsOf(id), is_urgent)) return std::string();
      silent = "no node leads, and " + Name(id) + " has no urgent finding";
    }
    return silent;
  };
  return {kOutageIsUrgent, missing};
}

Goal FindingsEnd(Cluster& cluster) {
  const auto missing = [&cluster] {
    for (const NodeId id : cluster.ids()) {
      if (!cluster.Running(id)) return Name(id) + " does not run";
      for (const server::Finding& finding : cluster.FindingsOf(id)) {
        if (DescribesPresent(finding.code.name, report::NameOf(finding.code.severity)))
          return Name(id) + " shows " + std::string(finding.code.name);
      }
    }
    return std::string();
  };
  return {kFindingsEnd, missing};
}

}  // namespace metasrv::sim
