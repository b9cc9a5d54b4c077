#pragma once

#include <functional>
#include <string>

#include "server/access/policy.h"
#include "server/admin/http_routes.h"
#include "server/health/probes.h"
#include "server/metrics/metrics.h"
#include "server/node_handle.h"
#include "server/top/summary.h"

namespace metasrv::server {

// What the admin pages show besides the node.
struct AdminContext {
  NodeHandle& node;
  const Metrics& metrics;
  const TraceMetrics& events;
  std::function<PeerFigures()> peers;
  std::function<StateFigures()> state;
  std::function<LoopFigures()> loop;
  std::string config_dump;
  // Members that still run databend-meta. Called on the loop; empty: not asked for.
  std::function<NodeSet()> upstream_members = {};
  // Why no orders for other members are taken here; empty: they are.
  std::string orders_refused = {};
  // Thread-safe.
  std::function<Phase()> phase = [] { return Phase::kServing; };
  // Called on the loop. None: the archive is off.
  std::function<std::optional<ArchiveReport>()> archive = [] { return std::nullopt; };
  // Called on the loop, as top::Service::AskMembers.
  std::function<void(top::SummariesDone)> top = {};
  access::Setup setup = {};
};

// The admin API (administration.md §3.2). `context` must outlive the server.
[[nodiscard]] HttpRoutes AdminRoutes(const AdminContext& context);

// Only `/metrics`, for the old separate listener.
[[nodiscard]] HttpRoutes MetricRoutes(const AdminContext& context);

}  // namespace metasrv::server
