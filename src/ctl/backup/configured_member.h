#pragma once

#include <string>

#include "common/ids.h"

namespace metasrv::ctl {

// A member of a cluster, as its configuration file describes it.
struct ConfiguredMember {
  NodeId id;
  Endpoint raft_address;
  std::string name;  // of its folder, below `nodes` of `init` and below --raft-dir-root of `restore`
};

}  // namespace metasrv::ctl
