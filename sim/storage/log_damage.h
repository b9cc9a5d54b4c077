#pragma once

#include "common/prng.h"
#include "io/file_system.h"

namespace metasrv::sim {

// Corrupts a drawn sector of the log in kRaftDir, or deletes one of its files. The newest write is spared from all but
// flipped bits: no store can tell that its newest end is gone. The damage may be in space that the log does not need.
void DamageLogSomewhere(io::FileSystem& files, Prng& random);

// Adds a file whose first sector is corrupt, which every start must refuse.
void DamageLogForCertain(io::FileSystem& files);

}  // namespace metasrv::sim
