#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/health/findings.h"
#include "server/options.h"

namespace metasrv::server {

// The whole cluster, for the page at `/` of the admin port.
struct Overview {
  NodeId self;  // the node that was asked
  ClusterId cluster;
  std::vector<node::MemberReport> members;
  std::map<NodeId, Duration> silences;  // as in Poller
  std::vector<Finding> findings;
};

[[nodiscard]] std::string OverviewJson(const Overview& overview, const ServerOptions& options);

}  // namespace metasrv::server
