#pragma once

#include <map>

#include "server/health/findings.h"
#include "server/options.h"

namespace metasrv::server {

// What the node that is asked knows of its cluster.
struct ClusterView {
  NodeId self;
  ClusterId cluster;
  report::Members members;
  std::map<NodeId, Duration> silences;  // how long each unresponsive member has not answered polls
  Diagnosis diagnosis;
};

[[nodiscard]] pb::Overview OverviewOf(ClusterView view, const ServerOptions& options);

}  // namespace metasrv::server
