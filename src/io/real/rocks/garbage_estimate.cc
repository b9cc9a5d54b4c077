#include "io/real/rocks/garbage_estimate.h"

#include <rocksdb/snapshot.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "common/result.h"
#include "io/real/rocks/file_samples.h"
#include "io/real/rocks/read_limit.h"

namespace metasrv::io {
namespace {

// The read limit of one lookup. A lookup that exceeds it has shown that the row is still large, without reading the
// value.
constexpr std::size_t kLookupBytesMax = std::size_t{64} << 10U;
// With fewer samples, a file may have many live rows although no sample has one.
constexpr std::size_t kConclusiveSamples = 16;

struct LiveFile {
  rocksdb::LiveFileMetaData meta;
  std::shared_ptr<const rocksdb::TableProperties> properties;
};

// Lists the live files, except those that a snapshot installer deletes during the call.
std::expected<std::vector<LiveFile>, rocksdb::Status> LiveFiles(rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> metas;
  db.GetLiveFilesMetaData(&metas);
  rocksdb::TablePropertiesCollection by_path;
  if (rocksdb::Status status = db.GetPropertiesOfAllTables(&by_path); !status.ok()) return std::unexpected(status);
  std::vector<LiveFile> files;
  for (rocksdb::LiveFileMetaData& meta : metas) {
    const auto found = by_path.find(meta.directory + "/" + meta.relative_filename);
    if (found != by_path.end()) files.push_back({std::move(meta), found->second});
  }
  return files;
}

// Estimates the size of the file's filter and flat index. The index stores one whole and one delta-encoded key per
// block.
std::uint64_t MetadataBytes(const rocksdb::TableProperties& file) {
  const std::uint64_t key_bytes = file.raw_key_size / std::max<std::uint64_t>(file.num_entries, 1);
  return file.num_data_blocks * (key_bytes + key_bytes / 2) + file.filter_size;
}

std::uint64_t LargestRowBytes(const rocksdb::TableProperties& file) {
  const auto samples = ReadFileSamples(file);
  if (!samples || samples->rows.empty()) return file.raw_value_size / std::max<std::uint64_t>(file.num_entries, 1);
  return std::ranges::max(samples->rows, {}, &FileSamples::Row::bytes).bytes;
}

// Reads the filters and indexes that a lookup of `key` needs, but not its value.
void CacheMetadata(rocksdb::DB& db, const std::string& key) {
  const std::string behind = key + '\0';
  const std::string end = behind + '\0';
  std::string unused;
  db.Get({}, behind, &unused).PermitUncheckedError();  // the later lookup reports the error
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  std::unique_ptr<rocksdb::Iterator>(db.NewIterator(options))->Seek(behind);
}

// Returns whether the row was deleted, or replaced by a much smaller one. The planner accounts for other overwrites by
// the size of the newer files.
std::expected<bool, rocksdb::Status> IsGone(rocksdb::DB& db, const rocksdb::ReadOptions& options,
                                            const FileSamples::Row& row) {
  if (row.key.empty()) return false;
  for (const bool is_retry : {false, true}) {
    if (is_retry) CacheMetadata(db, row.key);
    const ReadLimit limit(ReadLimit::Source::kDisk, kLookupBytesMax);
    rocksdb::PinnableSlice value;
    const rocksdb::Status status = db.Get(options, db.DefaultColumnFamily(), row.key, &value);
    if (ReadLimit::WasHit()) continue;
    if (!status.ok() && !status.IsNotFound()) return std::unexpected(status);
    return status.IsNotFound() || 2 * (row.key.size() + value.size()) < row.bytes;
  }
  return false;
}

// A file of an earlier release has no samples, so its first and last key serve as samples.
FileSamples SamplesOf(const LiveFile& file) {
  if (auto samples = ReadFileSamples(*file.properties)) return *std::move(samples);
  const std::uint64_t tombstones = file.properties->num_deletions;
  return {.obsolete_bytes = tombstones,
          .sampled_bytes = file.properties->num_entries - tombstones,
          .rows = {{file.meta.smallestkey, 0}, {file.meta.largestkey, 0}}};
}

std::expected<Garbage, rocksdb::Status> GarbageOf(rocksdb::DB& db, const rocksdb::ReadOptions& options,
                                                  const LiveFile& file, bool is_range_deleted) {
  const FileSamples samples = SamplesOf(file);
  std::size_t gone = 0;
  for (const FileSamples::Row& row : samples.rows) {
    ASSIGN_OR_RETURN(const auto is_gone, IsGone(db, options, row));
    if (is_gone) ++gone;
  }
  const std::uint64_t gone_bytes = samples.sampled_bytes * gone / std::max<std::size_t>(samples.rows.size(), 1);
  const double share = static_cast<double>(samples.obsolete_bytes + gone_bytes) /
                       static_cast<double>(std::max<std::uint64_t>(samples.obsolete_bytes + samples.sampled_bytes, 1));
  const bool is_conclusive = samples.rows.empty() || samples.rows.size() >= kConclusiveSamples || is_range_deleted;
  return Garbage{.bytes = static_cast<std::uint64_t>(share * static_cast<double>(file.meta.size)),
                 .is_whole_file = is_conclusive && gone == samples.rows.size(),
                 .has_obsolete_entries = samples.obsolete_bytes > 0};
}

}  // namespace

std::expected<GarbageEstimates, rocksdb::Status> EstimateGarbage(rocksdb::DB& db) {
  // Read from a snapshot, because tombstones that arrive later are in none of the listed files, and must not count.
  rocksdb::ManagedSnapshot snapshot(&db);
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.snapshot();
  options.fill_cache = false;
  ASSIGN_OR_RETURN(const auto files, LiveFiles(db));
  GarbageEstimates estimates;
  for (const LiveFile& file : files) {
    const bool is_range_deleted = std::ranges::any_of(files, [&file](const LiveFile& other) {
      return other.properties->num_range_deletions > 0 && other.meta.smallestkey <= file.meta.smallestkey &&
             file.meta.largestkey <= other.meta.largestkey;
    });
    ASSIGN_OR_RETURN(const auto garbage, GarbageOf(db, options, file, is_range_deleted));
    estimates.emplace(file.meta.name, garbage);
  }
  return estimates;
}

std::expected<std::vector<SstFile>, rocksdb::Status> ListFiles(rocksdb::DB& db, const GarbageEstimates& estimates) {
  ASSIGN_OR_RETURN(auto live, LiveFiles(db));
  std::vector<SstFile> files;
  for (auto& [meta, properties] : live) {
    const auto garbage = estimates.find(meta.name);
    files.push_back({.name = meta.name,
                     .level = meta.level,
                     .smallest = std::move(meta.smallestkey),
                     .largest = std::move(meta.largestkey),
                     .bytes = meta.size,
                     .raw_bytes = properties->raw_key_size + properties->raw_value_size,
                     .metadata_bytes = MetadataBytes(*properties),
                     .largest_row_bytes = LargestRowBytes(*properties),
                     .entries = properties->num_entries,
                     .tombstones = properties->num_deletions,
                     .has_range_tombstone = properties->num_range_deletions > 0,
                     .smallest_sequence = meta.smallest_seqno,
                     .largest_sequence = meta.largest_seqno,
                     .garbage = garbage == estimates.end() ? std::nullopt : std::optional(garbage->second)});
  }
  return files;
}

}  // namespace metasrv::io
