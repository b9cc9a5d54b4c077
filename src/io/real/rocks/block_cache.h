#pragma once

#include <malloc.h>
#include <rocksdb/cache.h>
#include <rocksdb/memory_allocator.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // defines Cache since RocksDB 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>

namespace metasrv::io {

// Rows above this size gain little from the cache: a miss costs little more than the copy that a hit needs as well.
inline constexpr std::uint64_t kCachedRowBytesMax = 4096;

// The block cache of a state. RocksDB keeps the blocks of deleted files until the cache is full, so the capacity
// follows the size of the state: a large memory budget is not filled with dead blocks. Thread-safe.
class BlockCache {
 public:
  // A small cache has one shard, because a block is cached only if it fits into its shard, and a flat index takes
  // megabytes. A large cache needs several, because a shard blocks its readers while its hash table grows. `allocate`
  // is RocksStateOptions::allocate_block.
  BlockCache(std::size_t bytes_max, void* (*allocate)(std::size_t bytes)) : bytes_max_(bytes_max) {
    rocksdb::LRUCacheOptions options;
    options.capacity = bytes_max;
    options.num_shard_bits = bytes_max >= kShardedBytesMin ? kShardBits : 0;
    if (allocate != nullptr) options.memory_allocator = std::make_shared<Allocator>(allocate);
    blocks_ = rocksdb::NewLRUCache(options);
  }

  // Adapts the capacity to `state_bytes`, the size of all rows with each counted up to kCachedRowBytesMax. The cache
  // shrinks in small steps, because eviction blocks readers.
  void FitTo(std::uint64_t state_bytes) {
    const std::size_t used = blocks_->GetUsage();
    const std::uint64_t wanted = std::max<std::uint64_t>(2 * state_bytes, kFloorBytes);
    blocks_->SetCapacity(
        std::min<std::uint64_t>(bytes_max_, std::max<std::uint64_t>(wanted, used - std::min(used, kStepBytes))));
  }

  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] const std::shared_ptr<rocksdb::Cache>& blocks() const { return blocks_; }

 private:
  class Allocator final : public rocksdb::MemoryAllocator {
   public:
    explicit Allocator(void* (*allocate)(std::size_t bytes)) : allocate_(allocate) {}
    [[nodiscard]] const char* Name() const override { return "BlockCacheAllocator"; }
    void* Allocate(std::size_t bytes) override { return allocate_(bytes); }
    void Deallocate(void* block) override { std::free(block); }
    std::size_t UsableSize(void* block, std::size_t /*bytes*/) const override { return malloc_usable_size(block); }

   private:
    void* (*const allocate_)(std::size_t bytes);
  };

  static constexpr std::size_t kFloorBytes = std::size_t{64} << 20U;
  static constexpr std::size_t kShardedBytesMin = std::size_t{512} << 20U;
  static constexpr std::size_t kStepBytes = std::size_t{64} << 20U;
  static constexpr int kShardBits = 3;

  const std::size_t bytes_max_;
  std::shared_ptr<rocksdb::Cache> blocks_;
};

}  // namespace metasrv::io
