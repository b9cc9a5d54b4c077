#pragma once

#include "common/prng.h"
#include "io/file_system.h"

namespace metasrv::sim {

// Corrupts a drawn sector of the log in kRaftDir, or truncates or deletes one of its files. The newest write is never
// zeroed, which no store can tell from a torn write. The damage may be in space that the log does not need.
void DamageLogSomewhere(io::FileSystem& files, Prng& random);

// Corrupts the state, which every start must notice.
void DamageState(io::FileSystem& files);

}  // namespace metasrv::sim
