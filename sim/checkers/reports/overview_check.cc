#include "sim/checkers/reports/overview_check.h"

#include <nlohmann/json.hpp>
#include <set>

namespace metasrv::sim {

void CheckOverview(NodeId machine, const std::string& text, Verdict& verdict) {
  const nlohmann::json overview = nlohmann::json::parse(text);
  std::set<std::string> leaderships;
  for (const nlohmann::json& member : overview.at("members")) {
    const nlohmann::json report = member.value("report", nlohmann::json());
    if (!report.is_object() || report.value("state", "") != "Leader") continue;
    const std::string leadership = "term " + report.at("term").dump() + " of cluster " + report.at("cluster").dump();
    if (!leaderships.insert(leadership).second)
      verdict.Broken(kReportsHaveOwners, Name(machine) + " shows two leaders in " + leadership);
  }
}

}  // namespace metasrv::sim
