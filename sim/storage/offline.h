#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_engine.h"
#include "sim/storage/disk_image.h"
#include "stores/backend.h"

// What tools do to the data directory of a stopped node, with production's code. None of it takes virtual time.
namespace metasrv::sim {

inline constexpr const char* kRaftDir = "/data/raft";

// What the stores of all machines of one run share.
struct StorageShape {
  std::uint64_t segment_bytes = 0;
  std::size_t table_bytes = 0;
  io::SimEngineImages& images;
};

// `random`: of the log's openings and of the engine.
[[nodiscard]] stores::Backend MakeBackend(const StorageShape& shape, io::FileSystem& files, io::Workers& workers,
                                          const io::Clock& clock, Prng& random, io::SimEngineOptions engine = {});

// What a start would find. Finishes an interrupted import, but writes to no store. A directory without stores, or with
// the files of databend-meta, is empty. `lost_state` stands in for a corrupt state.
[[nodiscard]] io::Result<DiskImage> ReadDirectory(const stores::Backend& backend, const io::SimEngineImages& images,
                                                  const std::string& raft_dir = kRaftDir,
                                                  const std::optional<sm::PersistentMap>& lost_state = {});

[[nodiscard]] io::Result<void> ImportImage(const stores::Backend& backend, const DiskImage& image);
// Opens both stores as a node does, writes `rows` to the state, and closes them.
[[nodiscard]] io::Result<void> StartAndStop(const stores::Backend& backend, sm::WriteBatch rows = {});

// Writes a backup as the files that databend-meta would have left, durably. Requires: the directory is empty.
[[nodiscard]] io::Result<void> WriteUpstreamDirectory(io::FileSystem& files, const std::vector<std::string>& backup,
                                                      Prng& random);

}  // namespace metasrv::sim
