#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/storage_env.h"

namespace metasrv::stores {

// Tracks the lowest free space among several directories. A background thread queries the file system, so that the
// event loop never blocks.
class FreeSpace {
 public:
  // Blocks until the first measurement has finished.
  FreeSpace(const io::StorageEnv& env, std::vector<std::string> directories);

  // Returns the last successful measurement, or nullopt if there is none. Starts the next measurement when it is due.
  // Called on the event loop.
  [[nodiscard]] std::optional<std::uint64_t> Bytes();

 private:
  static constexpr std::uint64_t kUnknown = UINT64_MAX;

  void Measure();

  io::FileSystem& files_;
  const io::Clock& clock_;
  const std::vector<std::string> directories_;
  std::vector<std::uint64_t> measured_;  // the free bytes of each directory; used only by Measure
  std::atomic<std::uint64_t> min_free_bytes_ = kUnknown;
  std::atomic<bool> is_measuring_ = false;
  Instant due_;
  const std::unique_ptr<io::Worker> worker_;  // declared last, because its jobs use the other members
};

}  // namespace metasrv::stores
