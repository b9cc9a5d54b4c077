#pragma once

#include <string>
#include <vector>

#include "server/health/findings.h"

namespace metasrv::server {

// The whole cluster as JSON, for the page at `/` of the admin port: what each member says about itself, and what is not
// well. `self`: the node that was asked. `orders_refused`: why it takes no orders for the cluster; empty: it does.
[[nodiscard]] std::string OverviewJson(NodeId self, const std::vector<node::MemberReport>& members,
                                       const std::vector<Finding>& findings, const std::string& orders_refused);

}  // namespace metasrv::server
