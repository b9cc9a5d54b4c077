#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/storage_env.h"

namespace metasrv::io {

// The free space of the fullest of several directories, for the event loop: a thread asks the file system.
class FreeSpace {
 public:
  // Blocks for the first measurement.
  FreeSpace(const StorageEnv& env, std::vector<std::string> directories);

  // The last measurement that succeeded; none before the first. Starts the next one when that is due. On the loop.
  [[nodiscard]] std::optional<std::uint64_t> Bytes();

 private:
  static constexpr std::uint64_t kUnknown = UINT64_MAX;

  void Measure();

  FileSystem& files_;
  const Clock& clock_;
  const std::vector<std::string> directories_;
  std::vector<std::uint64_t> measured_;  // by directory; the thread's
  std::atomic<std::uint64_t> least_ = kUnknown;
  std::atomic<bool> is_measuring_ = false;
  Instant due_;
  const std::unique_ptr<Worker> worker_;  // last: its jobs use the rest
};

}  // namespace metasrv::io
