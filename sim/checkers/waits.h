#pragma once

#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::sim {

class Cluster;

// What keeps one machine from making progress.
struct Wait {
  NodeId machine;
  std::string text;  // a sentence
  bool is_stalled = false;
};

// One for each machine, to explain a liveness failure.
[[nodiscard]] std::vector<Wait> WaitsIn(Cluster& cluster);

}  // namespace metasrv::sim
