#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/ids.h"
#include "sim/checkers/verdict.h"
#include "sim/world/options.h"

namespace metasrv::sim {

class Cluster;

inline constexpr Property kReportsAreTrue = {"reports tell the truth",
                                             "Status pages, metrics, overview and `top` of a cluster without faults "
                                             "show what the simulator has seen and counted.",
                                             "administration.md §3, §4"};

inline constexpr const char* kStatusCall = "GetClusterStatus";
[[nodiscard]] std::vector<std::string> ReportedPages();

// What a page of the admin port, or kStatusCall as JSON, must show at one moment.
class ExpectedReport {
 public:
  // `survivors`: the machines that serve, among them `machine`.
  ExpectedReport(Cluster& cluster, const RunOptions& options, const std::vector<NodeId>& survivors, NodeId machine,
                 std::string page);

  // Checks the values that have not changed since `earlier`, which is from before the request for `answer`.
  void Check(const ExpectedReport& earlier, const std::string& answer, Verdict& verdict) const;

 private:
  const NodeId machine_;
  const std::string page_;
  std::map<std::string, std::string> values_;  // JSON texts, by JSON pointer
};

}  // namespace metasrv::sim
