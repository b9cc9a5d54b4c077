#pragma once

#include <rocksdb/cache.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace metasrv::io {

// The block cache of a state. RocksDB keeps the blocks of deleted files until the cache is full, so the capacity
// follows the size of the state: a large memory budget is not filled with dead blocks. Thread-safe.
class BlockCache {
 public:
  // A block stays in the cache only if it fits into its shard, and a flat index has megabytes. A large cache needs
  // several shards all the same: a shard blocks its readers while its hash table grows.
  explicit BlockCache(std::size_t bytes_max)
      : bytes_max_(bytes_max), blocks_(rocksdb::NewLRUCache(bytes_max, bytes_max >= kFloorBytes ? kShardBits : 0)) {}

  // Shrinks in small steps, since eviction blocks readers.
  void FitTo(std::uint64_t state_bytes) {
    const std::size_t used = blocks_->GetUsage();
    const std::uint64_t wanted = std::max<std::uint64_t>(2 * state_bytes, kFloorBytes);
    blocks_->SetCapacity(
        std::min<std::uint64_t>(bytes_max_, std::max<std::uint64_t>(wanted, used - std::min(used, kStepBytes))));
  }

  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] const std::shared_ptr<rocksdb::Cache>& blocks() const { return blocks_; }

 private:
  static constexpr std::size_t kFloorBytes = std::size_t{512} << 20U;
  static constexpr std::size_t kStepBytes = std::size_t{64} << 20U;
  static constexpr int kShardBits = 3;

  const std::size_t bytes_max_;
  const std::shared_ptr<rocksdb::Cache> blocks_;
};

}  // namespace metasrv::io
