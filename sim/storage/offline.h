#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_engine.h"
#include "sim/storage/disk_image.h"
#include "stores/backend.h"

// Offline operations on the data directory of a stopped node. They run production's code, and take no virtual time.
namespace metasrv::sim {

inline constexpr const char* kRaftDir = "/data/raft";

// The sizes and the engine images that the stores of all machines in a run share.
struct StorageShape {
  std::uint64_t segment_bytes = 0;
  std::size_t table_bytes = 0;
  io::SimEngineImages& images;
};

// Returns a backend for production's stores on simulated files. `random` seeds the log and the storage engine.
[[nodiscard]] stores::Backend MakeBackend(const StorageShape& shape, io::FileSystem& files, io::Workers& workers,
                                          const io::Clock& clock, Prng& random, io::SimEngineOptions engine = {});

// Returns what a start would find in `raft_dir`. It completes an interrupted import, but writes to no store. A
// directory without stores, or with upstream's files, counts as empty. If the state cannot be read, `lost_state` is
// returned in its place.
[[nodiscard]] io::Result<DiskImage> ReadDirectory(const stores::Backend& backend, const io::SimEngineImages& images,
                                                  const std::string& raft_dir = kRaftDir,
                                                  const std::optional<sm::PersistentMap>& lost_state = {});

[[nodiscard]] io::Result<void> ImportImage(const stores::Backend& backend, const DiskImage& image);
// Opens both stores as a node does, writes `rows` to the state, and closes them.
[[nodiscard]] io::Result<void> StartAndStop(const stores::Backend& backend, sm::WriteBatch rows = {});

// Durably writes the content of `backup` as the files that upstream would have left. Requires: the directory is empty.
[[nodiscard]] io::Result<void> WriteUpstreamDirectory(io::FileSystem& files, const std::vector<std::string>& backup,
                                                      Prng& random);

}  // namespace metasrv::sim
