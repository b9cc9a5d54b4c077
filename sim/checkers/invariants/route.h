#pragma once

#include "common/ids.h"

namespace metasrv::sim {

// The machines between which a message travels. The node ids in the message do not identify them, because a copied
// directory runs under the node id of its original.
struct Route {
  NodeId from;
  NodeId to;
};

}  // namespace metasrv::sim
