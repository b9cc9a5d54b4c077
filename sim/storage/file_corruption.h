#pragma once

#include "common/prng.h"
#include "io/file_system.h"

namespace metasrv::sim {

// Corrupts a random sector of the log in kRaftDir, or truncates or deletes one of its files. It never zeroes the newest
// write, because no store can distinguish that from a torn write. The corruption may hit space that the log does not
// need.
void CorruptLogSomewhere(io::FileSystem& files, Prng& random);

// Corrupts the file of the state store in kRaftDir, in a way that every start must detect.
void CorruptStateFile(io::FileSystem& files);

}  // namespace metasrv::sim
