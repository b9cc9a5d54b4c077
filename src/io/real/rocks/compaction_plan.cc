#include "io/real/rocks/compaction_plan.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <numeric>
#include <ranges>
#include <utility>

#include "stores/state/row_key.h"

namespace metasrv::io {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20U;
constexpr std::uint64_t kFileBytesMax = 48 * kMiB;
constexpr std::uint64_t kStepBytesMax = 256 * kMiB;
// Every compaction leaves this much free space, because flushes need it.
constexpr std::uint64_t kReservedBytes = 32 * kMiB;
constexpr int kLowestRunLevel = kBottomLevel - 1;
// The number of files in sorted runs is limited, because each takes a file descriptor.
constexpr std::size_t kRunFilesMax = 256;
// This many tombstones slow a scan by milliseconds, however little space they hide.
constexpr std::uint64_t kManyTombstones = 10'000;
// Above this row size, writes are limited by the disk's bandwidth, and more files per lookup hardly slow them.
constexpr std::uint64_t kLargeRowBytes = 4096;
constexpr std::size_t kLargeRowsFilesPerRun = 3 * kLevel0FilesPerRun;

using Files = std::vector<const SstFile*>;

template <class Projection>
std::uint64_t Sum(const Files& files, Projection projection) {
  std::uint64_t sum = 0;
  for (const SstFile* file : files) sum += std::invoke(projection, *file);
  return sum;
}

template <class Predicate>
Files Where(const Files& files, Predicate predicate) {
  Files found;
  for (const SstFile* file : files) {
    if (std::invoke(predicate, *file)) found.push_back(file);
  }
  return found;
}

template <class Predicate>
bool Any(const Files& files, Predicate predicate) {
  return std::ranges::any_of(files, [&predicate](const SstFile* file) { return std::invoke(predicate, *file); });
}

Files Join(Files first, const Files& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::uint64_t Bytes(const Files& files) { return Sum(files, &SstFile::bytes); }
std::uint64_t GarbageBytes(const SstFile& file) { return file.garbage ? file.garbage->bytes : 0; }
bool HasEstimate(const SstFile& file) { return file.garbage.has_value(); }
bool HasOwnGarbage(const SstFile& file) {
  return file.tombstones > 0 || (file.garbage && file.garbage->has_obsolete_entries);
}

// A key range whose files below level 0 overlap no files outside it, so that it can be compacted on its own.
struct Shard {
  std::string smallest;
  std::string largest;
  Files runs;
  Files bottom;

  [[nodiscard]] Files all() const { return Join(runs, bottom); }
  void Add(const SstFile& file) {
    largest = std::max(largest, file.largest);
    (file.level == kBottomLevel ? bottom : runs).push_back(&file);
  }
};

std::vector<Shard> OverlappingGroups(Files files) {
  std::ranges::sort(files, {}, &SstFile::smallest);
  std::vector<Shard> groups;
  for (const SstFile* file : files) {
    if (groups.empty() || groups.back().largest < file->smallest) groups.push_back({.smallest = file->smallest});
    groups.back().Add(*file);
  }
  return groups;
}

// Joins small neighbouring groups into one shard, so that their files are eventually merged.
std::vector<Shard> Shards(const Files& files, std::uint64_t file_bytes) {
  std::vector<Shard> shards;
  for (Shard& group : OverlappingGroups(files)) {
    const bool joins = !shards.empty() &&
                       stores::KeyspaceOf(shards.back().smallest) == stores::KeyspaceOf(group.largest) &&
                       Bytes(shards.back().all()) + Bytes(group.all()) <= file_bytes;
    if (joins) {
      for (const SstFile* file : group.all()) shards.back().Add(*file);
    } else {
      shards.push_back(std::move(group));
    }
  }
  return shards;
}

class Planner {
 public:
  explicit Planner(const CompactionInput& input) : input_(input) {
    for (const SstFile& file : input.files) all_.push_back(&file);
    level0_ = Level(0);
    runs_ = Where(all_, [](const SstFile& file) { return file.level > 0 && file.level < kBottomLevel; });
    for (const SstFile* file : runs_) top_run_level_ = std::min(top_run_level_, file->level);
    file_bytes_ = std::min(std::max(Bytes(all_) / 16, input.table_bytes), kFileBytesMax);
    shards_ = Shards(Join(runs_, Level(kBottomLevel)), file_bytes_);
    hard_limit_ = input.free_bytes - std::min(input.free_bytes, kReservedBytes);
    spare_bytes_ = input.free_bytes - std::min(input.free_bytes, kTightDiskBytes);
    soft_limit_ = std::min(std::clamp(spare_bytes_, 2 * file_bytes_, kStepBytesMax), hard_limit_);
  }

  [[nodiscard]] std::optional<Compaction> ForReads() const {
    const bool is_crowded = top_run_level_ == 1 || runs_.size() > std::max(kRunFilesMax, 2 * shards_.size());
    std::optional<Compaction> step;
    if (level0_.size() >= (is_crowded ? 2 : 1) * Level0FilesPerRun(input_)) step = PushLevel0();
    if (!step) step = MergeOutgrownShard();
    return !step && is_crowded ? DrainRuns() : step;
  }

  [[nodiscard]] std::optional<Compaction> ForSpace() const {
    if (IsMostlyGarbage()) return Merge(all_);
    std::vector<const Shard*> due;
    for (const Shard& shard : shards_) {
      if (IsDue(shard)) due.push_back(&shard);
    }
    // The tombstones that hide a shard's rows may still be in level 0.
    if (Any(level0_, HasEstimate) && (!due.empty() || IsLevel0Due())) {
      if (auto step = PushLevel0()) return step;
    }
    std::ranges::stable_sort(due, std::greater(), [](const Shard* shard) { return Sum(shard->all(), GarbageBytes); });
    for (const Shard* shard : due) {
      if (auto step = CanShrink(*shard) ? MergeShard(*shard) : std::nullopt) return step;
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] Files Level(int level) const {
    return Where(all_, [level](const SstFile& file) { return file.level == level; });
  }

  // Returns whether a snapshot may still read row versions that these files hide.
  [[nodiscard]] bool IsPinned(const Files& files) const {
    return Any(files, [this](const SstFile& file) { return file.largest_sequence > input_.oldest_snapshot; });
  }

  // Returns the free space that a merge of `files` into the bottom level needs until it deletes its input.
  [[nodiscard]] std::uint64_t SpaceToMerge(const Files& files) const {
    // The estimate also counts rows as garbage whose tombstones are in level 0, but a merge without those files keeps
    // them.
    const bool lacks_tombstones = files.size() < all_.size() && Any(level0_, HasEstimate);
    if (lacks_tombstones || IsPinned(files)) return Bytes(files);
    return Bytes(Where(files, [](const SstFile& file) { return !file.garbage || !file.garbage->is_whole_file; }));
  }

  // A merge holds one row in memory for each level-0 file and for each other level. Two inputs are always allowed.
  [[nodiscard]] bool FitsInMemory(const Files& files) const {
    std::vector<std::uint64_t> rows;
    std::array<std::uint64_t, kBottomLevel + 1> by_level{};
    for (const SstFile* file : files) {
      std::uint64_t& row = file->level == 0 ? rows.emplace_back() : by_level.at(static_cast<std::size_t>(file->level));
      row = std::max(row, file->largest_row_bytes);
    }
    std::ranges::copy_if(by_level, std::back_inserter(rows), [](std::uint64_t bytes) { return bytes > 0; });
    return rows.size() <= 2 || std::reduce(rows.begin(), rows.end()) <= input_.table_bytes;
  }

  [[nodiscard]] bool IsWorthRewriting(std::uint64_t gain, std::uint64_t bytes) const {
    const std::uint64_t bytes_per_gain = spare_bytes_ == 0 ? 32 : (input_.is_busy ? 2 : 8);
    return gain >= input_.table_bytes / 32 && gain * bytes_per_gain >= bytes;
  }

  // If most of the state is garbage, one pass over all files is cheaper than first sorting the tombstones into a run.
  [[nodiscard]] bool IsMostlyGarbage() const {
    const std::uint64_t garbage = Sum(all_, GarbageBytes);
    const std::uint64_t live = Bytes(all_) - garbage;
    return IsWorthRewriting(garbage, Bytes(all_)) && live <= std::min(garbage, soft_limit_) && !IsPinned(all_) &&
           Any(level0_, HasEstimate) && SpaceToMerge(all_) <= std::max(soft_limit_, spare_bytes_) && FitsInMemory(all_);
  }

  [[nodiscard]] bool IsLevel0Due() const {
    const std::uint64_t tombstones = Sum(level0_, &SstFile::tombstones);
    if (!input_.is_busy && (3 * level0_.size() >= kLevel0FilesPerRun || 10 * tombstones >= kManyTombstones))
      return true;
    return IsWorthRewriting(Bytes(level0_), Bytes(all_)) || Any(level0_, &SstFile::has_range_tombstone) ||
           (tombstones > 0 && !input_.hints.empty());
  }

  // Returns whether the shard has enough garbage for a rewrite. A shard that was merged after the oldest snapshot began
  // is not due until that snapshot is released.
  [[nodiscard]] bool IsDue(const Shard& shard) const {
    const Files files = shard.all();
    if (!Any(files, HasEstimate) || IsPinned(shard.bottom)) return false;
    const std::uint64_t tombstones = Sum(files, &SstFile::tombstones);
    const bool is_hinted = std::ranges::any_of(
        input_.hints, [&shard](const std::string& key) { return shard.smallest <= key && key <= shard.largest; });
    if (is_hinted && tombstones > 0) return true;
    const std::uint64_t bytes = Bytes(shard.bottom);
    const std::uint64_t row_bytes = bytes / std::max<std::uint64_t>(Sum(shard.bottom, &SstFile::entries), 1);
    // The runs' size counts as possible gain, because their rows may overwrite rows of the bottom level.
    const std::uint64_t gain = std::max({Sum(files, GarbageBytes), Bytes(shard.runs), tombstones * row_bytes});
    return IsWorthRewriting(gain, bytes) || Any(files, &SstFile::has_range_tombstone);
  }

  // Returns whether a merge could remove rows of the shard despite the oldest snapshot.
  [[nodiscard]] bool CanShrink(const Shard& shard) const {
    return Any(shard.bottom, HasOwnGarbage) ||
           Any(shard.runs, [this](const SstFile& file) { return file.smallest_sequence <= input_.oldest_snapshot; });
  }

  [[nodiscard]] Compaction Step(const Files& files, int level, std::vector<std::string> cuts = {}) const {
    Compaction step{.output_level = level, .cuts = std::move(cuts), .file_bytes = file_bytes_};
    for (const SstFile* file : files) step.files.push_back(file->name);
    return step;
  }

  // Plans a merge of `files` into bottom-level files of about equal size.
  [[nodiscard]] Compaction Merge(const Files& files) const {
    Compaction step = Step(files, kBottomLevel);
    const std::uint64_t bytes = Bytes(files) - Sum(files, GarbageBytes);
    if (bytes > file_bytes_) step.file_bytes = bytes / (bytes / file_bytes_ + 1);
    return step;
  }

  // Merges the oldest level-0 files into a sorted run, together with the newest runs that are not much larger.
  [[nodiscard]] std::optional<Compaction> PushLevel0() const {
    const bool is_small_state = Bytes(all_) <= std::min(std::max(2 * Bytes(level0_), file_bytes_), soft_limit_);
    if (is_small_state && FitsInMemory(all_)) return Merge(all_);
    Files files;
    for (const SstFile* file : level0_ | std::views::reverse) {
      if (!files.empty() && (Bytes(files) + file->bytes > soft_limit_ || !FitsInMemory(Join(files, {file})))) break;
      files.push_back(file);
    }
    int level = top_run_level_ - 1;
    for (; level < kLowestRunLevel; ++level) {
      const Files run = Level(level + 1);
      const bool is_small =
          Bytes(run) <= 2 * Bytes(files) && Bytes(run) + Bytes(files) <= std::min(3 * input_.table_bytes, soft_limit_);
      if (level > 0 && !run.empty() && !(is_small && FitsInMemory(Join(files, run)))) break;
      files = Join(std::move(files), run);
    }
    if (Bytes(files) > hard_limit_) return std::nullopt;
    std::vector<std::string> cuts;
    for (const Shard& shard : shards_) cuts.push_back(shard.smallest);
    return Step(files, level, std::move(cuts));
  }

  // Merges a shard whose runs are larger than its bottom files. New rows in a narrow key range thus reach the bottom
  // level at once, because waiting would save no work.
  [[nodiscard]] std::optional<Compaction> MergeOutgrownShard() const {
    for (const Shard& shard : shards_) {
      if (Bytes(shard.runs) <= std::max(Bytes(shard.bottom), file_bytes_ / 2)) continue;
      if (auto step = MergeShard(shard)) return step;
    }
    return std::nullopt;
  }

  // Empties the levels above the lowest run, shard by shard. Shards with a file in level 1 go last, since the drain
  // ends when that level is empty.
  [[nodiscard]] std::optional<Compaction> DrainRuns() const {
    for (const bool in_level1 : {false, true}) {
      for (const Shard& shard : shards_) {
        if (!Any(shard.runs, [](const SstFile& file) { return file.level < kLowestRunLevel; })) continue;
        if (Any(shard.runs, [](const SstFile& file) { return file.level == 1; }) != in_level1) continue;
        const bool is_worth_merging = 5 * Bytes(shard.runs) >= 2 * Bytes(shard.bottom) || !FitsInMemory(shard.runs);
        if (auto step = is_worth_merging ? MergeShard(shard) : std::nullopt) return step;
        if (Bytes(shard.runs) <= hard_limit_ && FitsInMemory(shard.runs)) return Step(shard.runs, kLowestRunLevel);
      }
    }
    return std::nullopt;
  }

  // Merges the whole shard if the output is small enough, and otherwise plans a smaller step towards that.
  [[nodiscard]] std::optional<Compaction> MergeShard(const Shard& shard) const {
    const std::uint64_t space = FitsInMemory(shard.all()) ? SpaceToMerge(shard.all()) : UINT64_MAX;
    if (space <= soft_limit_) return Merge(shard.all());
    if (auto step = SplitWideFile(shard)) return step;
    if (space <= hard_limit_) return Merge(shard.all());
    if (shard.runs.empty()) return std::nullopt;
    const SstFile* oldest = *std::ranges::max_element(shard.runs, {}, &SstFile::level);
    const Files files = Join({oldest}, Where(shard.bottom, [oldest](const SstFile& file) {
                               return file.smallest <= oldest->largest && oldest->smallest <= file.largest;
                             }));
    // This check uses the full input size, because the estimate includes rows that newer runs hide, which this merge
    // keeps.
    return Bytes(files) <= hard_limit_ ? std::optional(Merge(files)) : std::nullopt;
  }

  // Splits a run's file that spans several bottom files, as ingested files and those of earlier releases can. A file
  // with a range tombstone cannot be split.
  [[nodiscard]] std::optional<Compaction> SplitWideFile(const Shard& shard) const {
    for (const SstFile* file : shard.runs) {
      if (file->has_range_tombstone || file->bytes > hard_limit_) continue;
      std::vector<std::string> cuts;
      for (const SstFile* below : shard.bottom) {
        if (file->smallest < below->smallest && below->smallest <= file->largest) cuts.push_back(below->smallest);
      }
      std::ranges::sort(cuts);
      if (!cuts.empty()) return Step({file}, file->level, std::move(cuts));
    }
    return std::nullopt;
  }

  const CompactionInput& input_;
  Files all_;
  Files level0_;
  Files runs_;
  int top_run_level_ = kBottomLevel;  // the level of the newest run
  std::vector<Shard> shards_;
  std::uint64_t file_bytes_ = 0;   // the target size of an output file
  std::uint64_t spare_bytes_ = 0;  // the free space above kTightDiskBytes
  std::uint64_t soft_limit_ = 0;   // the output limit of a step that can be made smaller
  std::uint64_t hard_limit_ = 0;   // the output limit of every step
};

}  // namespace

std::size_t Level0FilesPerRun(const CompactionInput& input) {
  std::uint64_t bytes = 0;
  std::uint64_t rows = 0;
  for (const SstFile& file : input.files) {
    if (file.level != 0) continue;
    bytes += file.bytes;
    rows += file.entries;
  }
  return bytes > rows * kLargeRowBytes ? kLargeRowsFilesPerRun : kLevel0FilesPerRun;
}

std::optional<Compaction> PlanForReads(const CompactionInput& input) { return Planner(input).ForReads(); }
std::optional<Compaction> PlanForSpace(const CompactionInput& input) { return Planner(input).ForSpace(); }

}  // namespace metasrv::io
