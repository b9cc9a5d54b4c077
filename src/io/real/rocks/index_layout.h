#pragma once

#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace metasrv::io {

// RocksDB's block-based tables, with one of two layouts for the index and the filter of each new file. Thread-safe.
//
// A flat index has the first and the last key of each block, so a read next to a large row never loads that row. But it
// is cached as one block, and a cache miss reads a megabyte. A partitioned index lacks the first keys, and a miss reads
// 4 KiB. New files get a partitioned index while flat ones would take most of the block cache.
class IndexLayout final : public rocksdb::TableFactory {
 public:
  // The tables share a new block cache of this size.
  explicit IndexLayout(std::size_t block_cache_bytes);

  // Selects the layout of new files. `bytes` is the size of flat indexes and filters for the whole state.
  void SetMetadataBytes(std::uint64_t bytes) { *is_partitioned_ = bytes > block_cache_bytes_ / 4 * 3; }

  [[nodiscard]] const char* Name() const override { return "IndexLayout"; }
  [[nodiscard]] const rocksdb::Customizable* Inner() const override { return flat_.get(); }
  [[nodiscard]] bool IsDeleteRangeSupported() const override { return true; }
  using rocksdb::TableFactory::NewTableReader;
  rocksdb::Status NewTableReader(const rocksdb::ReadOptions& read_options, const rocksdb::TableReaderOptions& options,
                                 std::unique_ptr<rocksdb::RandomAccessFileReader>&& file, std::uint64_t file_size,
                                 std::unique_ptr<rocksdb::TableReader>* reader, bool prefetch_metadata) const override;
  rocksdb::TableBuilder* NewTableBuilder(const rocksdb::TableBuilderOptions& options,
                                         rocksdb::WritableFileWriter* file) const override;
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 908
  [[nodiscard]] std::unique_ptr<rocksdb::TableFactory> Clone() const override {
    return std::make_unique<IndexLayout>(*this);
  }
#endif

 private:
  const std::size_t block_cache_bytes_;
  std::shared_ptr<rocksdb::TableFactory> flat_;  // reads both layouts
  std::shared_ptr<rocksdb::TableFactory> partitioned_;
  // Shared with all clones of this factory.
  std::shared_ptr<std::atomic<bool>> is_partitioned_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace metasrv::io
