#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::sim {

class Cluster;

// What keeps one machine from making progress.
struct Wait {
  NodeId machine;
  std::string text;         // A sentence for the failure report.
  bool is_stalled = false;  // The machine runs and is waiting for something.
};

// Describes what each machine is waiting for, to explain a liveness failure. `leader` is the real one.
[[nodiscard]] std::vector<Wait> WaitsIn(Cluster& cluster, std::optional<NodeId> leader);

}  // namespace metasrv::sim
