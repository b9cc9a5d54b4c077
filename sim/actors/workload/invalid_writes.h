#pragma once

#include "common/prng.h"
#include "log.pb.h"

namespace metasrv::sim {

// Changes a write of CommandMaker into one that every node must refuse. The write keeps its token.
void MakeWriteInvalid(Prng& prng, pb::Command& command);

}  // namespace metasrv::sim
