#pragma once

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace metasrv::io {

// Keys in RocksDB at which scans met long runs of tombstones. The compactor removes those runs. Thread-safe.
class TombstoneHints {
 public:
  void Add(std::string row_key) {
    const std::lock_guard lock(mutex_);
    if (keys_.size() < kKeysMax && std::ranges::find(keys_, row_key) == keys_.end())
      keys_.push_back(std::move(row_key));
  }

  [[nodiscard]] std::vector<std::string> Take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(keys_, {});
  }

 private:
  // A hint that is dropped comes again with the next scan.
  static constexpr std::size_t kKeysMax = 64;

  std::mutex mutex_;
  std::vector<std::string> keys_;
};

}  // namespace metasrv::io
