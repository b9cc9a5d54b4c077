#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "stores/directory/layout.h"
#include "stores/log/segment_log.h"
#include "stores/state/state_store.h"

namespace metasrv::stores {

using LogOpener =
    std::function<io::Result<std::unique_ptr<io::LogStore>>(const SegmentLogOptions&, const io::StorageEnv&)>;

// Receives a description of each part of the data that a salvage could not read.
using OnLoss = std::function<void(const std::string& loss)>;
using StateSalvager = std::function<io::Result<std::shared_ptr<const sm::Reader>>(const std::string& directory,
                                                                                  LogIndex needed_end, OnLoss)>;

// The dependencies of the log and state stores that differ between production and the simulator. The referenced objects
// must outlive all stores.
struct Backend {
  // Errors: kLocked, kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] io::Result<std::unique_ptr<io::LogStore>> OpenLog(const DataPaths& paths, LogUse use,
                                                                  io::EventLoop& loop,
                                                                  const RecoveryOptions& recovery = {},
                                                                  std::function<void()> on_single_append = {},
                                                                  LogBarrier* barrier = nullptr) const;
  // Overrides `options.table_bytes`. Errors: kCorrupt, kIo, kNoSpace, kIncompatible.
  [[nodiscard]] io::Result<std::unique_ptr<StateStore>> OpenState(const DataPaths& paths, StateOptions options,
                                                                  io::EventLoop& loop) const;
  // Returns a copy of this backend that uses the file system `other`.
  [[nodiscard]] Backend On(io::FileSystem& other) const {
    return {other, workers, clock, random, open_log, open_engine, salvage_state, segment_bytes, table_bytes};
  }

  io::FileSystem& files;
  io::Workers& workers;
  const io::Clock& clock;
  std::function<std::uint64_t()> random;
  LogOpener open_log;
  EngineOpener open_engine;
  // Opens what is readable of a corrupt state, like io::SalvageState.
  StateSalvager salvage_state{};
  std::uint64_t segment_bytes = SegmentLogOptions().segment_bytes;
  std::size_t table_bytes = StateOptions().table_bytes;
};

}  // namespace metasrv::stores
