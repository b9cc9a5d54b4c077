#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/ids.h"
#include "sim/base/options.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

class Cluster;
class GroundTruth;

inline constexpr Property kReportsAreTrue = {"reports tell the truth",
                                             "Status pages, metrics, overview and `top` of a cluster without faults "
                                             "show what the simulator has seen and counted.",
                                             "administration.md §3, §4"};

inline constexpr const char* kStatusCall = "GetClusterStatus";
// Returns the paths of the admin pages that ExpectedReport can predict.
[[nodiscard]] std::vector<std::string> ReportedPages();

// The values that one page of the admin port, or the reply to kStatusCall as JSON, must show at one moment. A caller
// builds one before its request and one after the response, and checks the response against both.
class ExpectedReport {
 public:
  // `survivors` lists the machines that serve, and includes `machine`.
  ExpectedReport(Cluster& cluster, const GroundTruth& truth, const RunOptions& options,
                 const std::vector<NodeId>& survivors, NodeId machine, std::string page);

  // Checks `answer` against the expected values that have not changed since `earlier`, which was built before the
  // request was sent.
  void Check(const ExpectedReport& earlier, const std::string& answer, Verdict& verdict) const;

 private:
  const NodeId machine_;
  const std::string page_;
  std::map<std::string, std::string> values_;  // The expected JSON text for each JSON pointer.
};

}  // namespace metasrv::sim
