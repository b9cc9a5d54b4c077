#pragma once

#include <string>

#include "common/ids.h"

namespace metasrv::ctl {

// A member of a cluster, as its configuration file describes it.
struct ConfiguredMember {
  NodeId id;
  Endpoint raft_address;
  std::string name;  // the member's folder name below `nodes` (`init`) or --raft-dir-root (`restore`)
};

}  // namespace metasrv::ctl
