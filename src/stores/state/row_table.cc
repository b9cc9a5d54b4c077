#include "stores/state/row_table.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <memory>
#include <new>
#include <utility>

#include "common/check.h"
#include "stores/knobs.h"

namespace metasrv::stores {

// One value that a row had. Changes of a row form a list, the newest first.
struct RowTable::Change {
  static constexpr std::uint32_t kNotLarge = UINT32_MAX;

  std::atomic<Version> version = 0;  // atomic, because readers pass this change while it is overwritten
  const Change* older = nullptr;
  char* bytes = nullptr;
  std::size_t size = 0;
  std::uint32_t capacity = 0;       // the bytes available for a value directly after this struct
  std::uint32_t large = kNotLarge;  // the value's index in `large_`
  bool deletes = false;

  [[nodiscard]] Value value() const { return deletes ? Value() : Value({bytes, size}); }

  // Returns the newest change in the list with a version up to `upto`, or null.
  [[nodiscard]] const Change* At(Version upto) const {
    const Change* change = this;
    while (change != nullptr && change->version.load(std::memory_order_relaxed) > upto) change = change->older;
    return change;
  }
};

// A node of the skip list. One allocation holds this struct, `height` links to later rows, and the key. The lowest
// level links all rows, and each higher level about a quarter of the level below.
struct RowTable::Row {
  std::atomic<const Change*> newest;
  Row* next_in_bucket;
  std::size_t hash;
  std::uint32_t key_size;
  std::uint32_t height;

  [[nodiscard]] static std::size_t Bytes(std::size_t height, std::size_t key_size) {
    return sizeof(Row) + height * sizeof(Link) + key_size;
  }
  [[nodiscard]] Link& next(std::size_t level) { return reinterpret_cast<Link*>(this + 1)[level]; }
  [[nodiscard]] const Link& next(std::size_t level) const { return reinterpret_cast<const Link*>(this + 1)[level]; }
  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(&next(height)), key_size}; }
};

namespace {

constexpr std::size_t kBytesPerBucket = 512;
constexpr std::size_t kBucketsMin = 64;
constexpr std::size_t kBlockBytesMin = std::size_t{16} << 10U;
// Blocks of this size are backed by huge pages (src/io/real/daemon/huge_pages.cc), which makes searches faster.
constexpr std::size_t kBlockBytesMax = std::size_t{8} << 20U;
constexpr std::size_t kCacheLineBytes = 64;
constexpr std::size_t kPrefetchBytes = 5 * kCacheLineBytes;

// Selects a filter bit by the hash's high bits, because the low bits select the bucket.
std::uint64_t FilterBit(std::size_t hash) { return std::uint64_t{1} << (std::rotl(hash, 6) & 63U); }

}  // namespace

RowTable::RowTable(std::size_t bytes)
    : block_bytes_(std::clamp(bytes / 4, kBlockBytesMin, kBlockBytesMax)),
      bucket_count_(std::bit_ceil(std::max(bytes / kBytesPerBucket, kBucketsMin))),
      heights_(bytes),
      buckets_(static_cast<Bucket*>(Allocate(bucket_count_ * sizeof(Bucket)))) {
  std::uninitialized_value_construct_n(buckets_, bucket_count_);
  bytes_ = 0;  // the buckets do not count
}

RowTable::~RowTable() { CHECK_EQ(holds_.load(std::memory_order_acquire), 0U); }

std::size_t RowTable::Hash(std::string_view key) { return std::hash<std::string_view>()(key); }

void* RowTable::Allocate(std::size_t bytes) {
  bytes = (bytes + alignof(Row) - 1) / alignof(Row) * alignof(Row);
  bytes_ += bytes;
  if (bytes > free_bytes_) {
    free_bytes_ = std::max(bytes, block_bytes_);
    free_ = blocks_.emplace_back(std::make_unique_for_overwrite<std::byte[]>(free_bytes_)).get();
  }
  free_bytes_ -= bytes;
  return std::exchange(free_, free_ + bytes);
}

RowTable::Row* RowTable::FindRow(std::string_view key, std::size_t hash) const {
  const Bucket& bucket = BucketOf(hash);
  if ((bucket.filter.load(std::memory_order_relaxed) & FilterBit(hash)) == 0) return nullptr;
  Row* row = bucket.first.load(std::memory_order_acquire);
  while (row != nullptr) {
    // Prefetch the key and the first value, which follow the row in memory and are read next.
    for (std::size_t at = kCacheLineBytes; at <= kPrefetchBytes; at += kCacheLineBytes) {
      __builtin_prefetch(reinterpret_cast<const char*>(row) + at);
    }
    if (row->hash == hash && row->key() == key) break;
    row = row->next_in_bucket;
  }
  return row;
}

RowTable::Row* RowTable::LowerBound(std::string_view key, std::array<Link*, kHeightMax>* before) const {
  Row* found = nullptr;
  Row* smaller = nullptr;
  for (std::size_t level = kHeightMax; level-- > 0;) {
    Link* link = smaller == nullptr ? &first_[level] : &smaller->next(level);
    Row* next = link->load(std::memory_order_acquire);
    // The row that the level above has found is known not to be smaller, so it needs no comparison.
    while (next != nullptr && next != found && next->key() < key) {
      smaller = next;
      link = &smaller->next(level);
      next = link->load(std::memory_order_acquire);
    }
    found = next;
    if (before != nullptr) (*before)[level] = link;
  }
  return found;
}

RowTable::Change* RowTable::NewChange(std::optional<std::string> value, Version version) {
  const std::size_t size = value ? value->size() : 0;
  const bool is_large = size > knobs.copied_bytes_max;
  const std::size_t capacity = is_large ? 0 : size;
  auto* change = new (Allocate(sizeof(Change) + capacity)) Change;
  change->version = version;
  change->size = size;
  change->deletes = !value;
  if (is_large) {
    bytes_ += size;
    change->large = static_cast<std::uint32_t>(large_.size());
    change->bytes = large_.emplace_back(std::make_unique<std::string>(*std::move(value)))->data();
  } else {
    change->capacity = static_cast<std::uint32_t>(capacity);
    change->bytes = reinterpret_cast<char*>(change + 1);
    if (value) std::memcpy(change->bytes, value->data(), size);
  }
  return change;
}

bool RowTable::Overwrite(Change& change, const std::optional<std::string>& value, Version version) {
  if (change.large != Change::kNotLarge) {
    bytes_ -= std::exchange(large_[change.large], nullptr)->size();
    return false;
  }
  if (value && value->size() > change.capacity) return false;
  change.version = version;
  change.deletes = !value;
  change.size = value ? value->size() : 0;
  if (value) std::memcpy(change.bytes, value->data(), value->size());
  return true;
}

void RowTable::Put(std::string_view key, std::optional<std::string> value, Version version) {
  CHECK_LE(last_, version);
  last_ = version;
  const std::size_t hash = Hash(key);
  __builtin_prefetch(&BucketOf(hash));
  if (FollowsLastAdded(key)) return AddRow(key, hash, std::move(value), version);
  Row* row = FindRow(key, hash);
  if (row == nullptr) {
    static_cast<void>(LowerBound(key, &before_));
    return AddRow(key, hash, std::move(value), version);
  }
  auto* newest = const_cast<Change*>(row->newest.load(std::memory_order_relaxed));
  // Only the writer creates holds, so none can appear during this call.
  const bool is_held = newest->version <= held_ && holds_.load(std::memory_order_acquire) > 0;
  if (!is_held && Overwrite(*newest, value, version)) return;
  Change* change = NewChange(std::move(value), version);
  change->older = is_held ? newest : newest->older;
  row->newest.store(change, std::memory_order_release);
}

bool RowTable::FollowsLastAdded(std::string_view key) const {
  if (last_added_ == nullptr || key <= last_added_->key()) return false;
  const Row* const next = last_added_->next(0).load(std::memory_order_relaxed);
  return next == nullptr || key < next->key();
}

void RowTable::AddRow(std::string_view key, std::size_t hash, std::optional<std::string> value, Version version) {
  std::size_t height = 1;
  for (std::uint64_t draw = heights_.Next(); height < kHeightMax && (draw & 3U) == 0; draw >>= 2U) ++height;
  void* const memory = Allocate(Row::Bytes(height, key.size()));
  const Change* const change = NewChange(std::move(value), version);  // allocated directly after the row
  Bucket& bucket = BucketOf(hash);
  Row* row = new (memory) Row{change, bucket.first.load(std::memory_order_relaxed), hash,
                              static_cast<std::uint32_t>(key.size()), static_cast<std::uint32_t>(height)};
  for (std::size_t level = 0; level < height; ++level) {
    new (&row->next(level)) Link(before_[level]->load(std::memory_order_relaxed));
  }
  std::memcpy(reinterpret_cast<char*>(&row->next(height)), key.data(), key.size());
  // The row is complete, so publish it to readers.
  for (std::size_t level = 0; level < height; ++level) {
    std::exchange(before_[level], &row->next(level))->store(row, std::memory_order_release);
  }
  last_added_ = row;
  bucket.filter.store(bucket.filter.load(std::memory_order_relaxed) | FilterBit(hash), std::memory_order_relaxed);
  bucket.first.store(row, std::memory_order_release);
}

std::optional<RowTable::Value> RowTable::Find(std::string_view key, Version version) const {
  const Row* row = FindRow(key, Hash(key));
  if (row == nullptr) return std::nullopt;
  const Change* change = row->newest.load(std::memory_order_acquire)->At(version);
  if (change == nullptr) return std::nullopt;
  return change->value();
}

void RowTable::Cursor::Next() { row_ = row_->next(0).load(std::memory_order_acquire); }

std::string_view RowTable::Cursor::key() const { return row_->key(); }

std::optional<RowTable::Value> RowTable::Cursor::Find(Version after, Version upto) const {
  if (!LastVersion(after, upto)) return std::nullopt;
  return row_->newest.load(std::memory_order_acquire)->At(upto)->value();
}

std::optional<RowTable::Version> RowTable::Cursor::LastVersion(Version after, Version upto) const {
  const Change* change = row_->newest.load(std::memory_order_acquire)->At(upto);
  if (change == nullptr || upto < first_version_) return std::nullopt;
  const Version version = std::max(change->version.load(std::memory_order_relaxed), first_version_);
  return version > after ? std::optional(version) : std::nullopt;
}

}  // namespace metasrv::stores
