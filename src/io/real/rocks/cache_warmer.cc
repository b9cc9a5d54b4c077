#include "io/real/rocks/cache_warmer.h"

#include <memory>
#include <utility>

#include "io/real/rocks/block_cache.h"

namespace metasrv::io {
namespace {

// A state smaller than this many row tables is not preloaded: reads soon cache it anyway, and an idle node need not
// hold it in memory.
constexpr std::uint64_t kTablesMin = 12;

// Under heavy writes, only bottom-level files live long enough to be worth loading.
bool IsWorthLoading(const SstFile& file, bool is_busy) {
  return (file.level == kBottomLevel || !is_busy) && file.raw_bytes <= file.entries * kCachedRowBytesMax &&
         2 * file.tombstones < file.entries;
}

}  // namespace

CacheWarmer::CacheWarmer(rocksdb::DB& db, std::uint64_t cache_bytes, std::uint64_t table_bytes)
    : db_(db), cache_bytes_(cache_bytes), state_bytes_min_(kTablesMin * table_bytes) {}

bool CacheWarmer::LoadNext(const CompactionInput& input, Generation generation) {
  const std::string prefix = GenerationPrefix(generation);
  std::set<std::string> loaded;
  std::uint64_t state_bytes = 0;
  std::uint64_t loaded_bytes = 0;
  const SstFile* next = nullptr;
  for (const SstFile& file : input.files) {
    if (!file.largest.starts_with(prefix)) continue;
    state_bytes += file.raw_bytes;
    if (loaded_.contains(file.name)) {
      loaded.insert(file.name);
      loaded_bytes += file.raw_bytes;
    } else if (IsWorthLoading(file, input.is_busy)) {
      next = &file;
    }
  }
  loaded_ = std::move(loaded);
  // A cache that is much smaller than the state is left to the rows that clients read. Loading a small state would
  // multiply the node's memory for little CPU time.
  if (next == nullptr || state_bytes < state_bytes_min_ || state_bytes > cache_bytes_ + cache_bytes_ / 4) return false;
  if (loaded_bytes + next->raw_bytes > cache_bytes_ - cache_bytes_ / 8) return false;
  loaded_.insert(next->name);
  Load(*next);
  return true;
}

// Scans the file to fill the cache. An error only ends the scan; a later read that needs the block reports it.
void CacheWarmer::Load(const SstFile& file) {
  const std::string end = file.largest + '\0';
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  options.readahead_size = std::size_t{256} << 10U;
  // RocksDB does not pass the file's name to the filter, so the entry count identifies it. Loading another file with
  // the same count does no harm.
  options.table_filter = [&file](const rocksdb::TableProperties& table) { return table.num_entries == file.entries; };
  const std::unique_ptr<rocksdb::Iterator> rows(db_.NewIterator(options));
  rows->Seek(file.smallest);
  while (rows->Valid()) rows->Next();
  // A point lookup loads the file's Bloom filter. A scan does not load it, nor does RocksDB 9 when it opens the
  // database.
  std::string unused;
  db_.Get({}, file.smallest + '\0', &unused).PermitUncheckedError();
}

}  // namespace metasrv::io
