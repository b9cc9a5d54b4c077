#pragma once

#include "common/ids.h"

namespace metasrv::sim {

// The machines between which a message travels. The message itself names nodes, and a copy shares its original's name.
struct Route {
  NodeId from;
  NodeId to;
};

}  // namespace metasrv::sim
