#include "io/real/rocks/index_layout.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>

#include <utility>

namespace metasrv::io {
namespace {

// A small cache has one shard, because a block is cached only if it fits into its shard, and a flat index takes
// megabytes. A large cache needs several, because a shard blocks its readers while its hash table grows.
std::shared_ptr<rocksdb::Cache> NewBlockCache(std::size_t bytes) {
  constexpr std::size_t kShardedBytesMin = std::size_t{512} << 20U;
  constexpr int kShardBits = 3;
  return rocksdb::NewLRUCache(bytes, bytes >= kShardedBytesMin ? kShardBits : 0);
}

}  // namespace

IndexLayout::IndexLayout(std::size_t block_cache_bytes) : block_cache_bytes_(block_cache_bytes) {
  rocksdb::BlockBasedTableOptions table;
  // The newest format that every supported RocksDB reads. The default of 9.10 is 6.
  table.format_version = 5;
  table.block_cache = NewBlockCache(block_cache_bytes);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  // Give a large record a block of its own, because it may be as large as thousands of normal blocks.
  table.block_size_deviation = 99;
  table.index_type = rocksdb::BlockBasedTableOptions::kBinarySearchWithFirstKey;
  table.index_shortening = rocksdb::BlockBasedTableOptions::IndexShorteningMode::kNoShortening;
  table.index_block_restart_interval = 4;  // stores most last keys as deltas
  // Indexes and filters count against the cache, so that memory stays bounded however large the state grows.
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  flat_.reset(rocksdb::NewBlockBasedTableFactory(table));
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  partitioned_.reset(rocksdb::NewBlockBasedTableFactory(table));
}

rocksdb::Status IndexLayout::NewTableReader(const rocksdb::ReadOptions& read_options,
                                            const rocksdb::TableReaderOptions& options,
                                            std::unique_ptr<rocksdb::RandomAccessFileReader>&& file,
                                            std::uint64_t file_size, std::unique_ptr<rocksdb::TableReader>* reader,
                                            bool prefetch_metadata) const {
  return flat_->NewTableReader(read_options, options, std::move(file), file_size, reader, prefetch_metadata);
}

rocksdb::TableBuilder* IndexLayout::NewTableBuilder(const rocksdb::TableBuilderOptions& options,
                                                    rocksdb::WritableFileWriter* file) const {
  return (*is_partitioned_ ? partitioned_ : flat_)->NewTableBuilder(options, file);
}

}  // namespace metasrv::io
