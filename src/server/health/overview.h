#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/health/findings.h"
#include "server/options.h"

namespace metasrv::server {

// The state of the whole cluster, for the page at `/` of the admin port.
struct Overview {
  NodeId self;  // the node that was asked
  ClusterId cluster;
  std::vector<node::MemberReport> members;
  std::map<NodeId, Duration> silences;  // how long each unresponsive member has not answered polls
  std::vector<Finding> findings;
};

[[nodiscard]] std::string OverviewJson(const Overview& overview, const ServerOptions& options);

}  // namespace metasrv::server
