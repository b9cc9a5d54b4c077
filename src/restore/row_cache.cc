#include "restore/row_cache.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "restore/knobs.h"
#include "sm/layout.h"

namespace metasrv::restore {
namespace {

class BlockedScan final : public sm::Iterator {
 public:
  [[nodiscard]] bool Valid() const override { return false; }
  void Next() override {}
  [[nodiscard]] std::string_view key() const override { return {}; }
  [[nodiscard]] std::string_view value() const override { return {}; }
  [[nodiscard]] bool blocked() const override { return true; }
};

std::size_t SizeOf(const std::optional<std::string>& value) { return value ? value->size() : 0; }

}  // namespace

std::optional<std::string> RowCache::Get(std::string_view key) const {
  const auto position = cached_.Find(key);
  return position ? cached_.rows()[*position].value : store_.Get(key);
}

bool RowCache::MayScan(std::string_view lower, std::string_view upper) const {
  const auto rows = cached_.rows();
  const auto begin = std::ranges::lower_bound(rows, lower, {}, &PrefetchedRows::Row::key);
  const auto end =
      upper.empty() ? rows.end() : std::ranges::lower_bound(begin, rows.end(), upper, {}, &PrefetchedRows::Row::key);
  return std::ranges::none_of(begin, end, &PrefetchedRows::Row::is_dirty);
}

std::unique_ptr<sm::Iterator> RowCache::Scan(std::string_view lower, std::string_view upper) const {
  CHECK(MayScan(lower, upper));
  return store_.Scan(lower, upper);
}

std::unique_ptr<sm::Iterator> RowCache::TryScan(std::string_view lower, std::string_view upper) const {
  return MayScan(lower, upper) ? Scan(lower, upper) : std::make_unique<BlockedScan>();
}

void RowCache::Absorb(sm::WriteBatch& batch) {
  for (sm::WriteBatch::Change& change : std::exchange(batch.changes, {})) {
    if (const auto position = cached_.Find(change.key)) {
      PrefetchedRows::Row& row = cached_.rows()[*position];
      row.value = std::move(change.value);
      if (!row.is_dirty) dirty_.push_back(*position);
      row.is_dirty = true;
    } else {
      if (change.key.starts_with(sm::kRecordTable)) NoteUncached(change.key);
      batch.changes.push_back(std::move(change));
    }
  }
}

void RowCache::NoteUncached(const std::string& key) {
  uncached_bytes_ += sizeof(std::string) + key.size();
  is_next_stale_ = is_next_stale_ || uncached_bytes_ > knobs.prefetched_bytes_max;
  if (!is_next_stale_) uncached_.push_back(key);
}

sm::WriteBatch RowCache::TakeDirty() {
  std::ranges::sort(dirty_);
  sm::WriteBatch batch;
  for (const std::size_t position : std::exchange(dirty_, {})) {
    PrefetchedRows::Row& row = cached_.rows()[position];
    row.is_dirty = false;
    batch.changes.push_back({row.key, row.value});
  }
  return batch;
}

void RowCache::Invalidate() {
  CHECK(dirty_.empty());
  cached_ = {};
  is_next_stale_ = true;
}

std::size_t RowCache::CarryOver(PrefetchedRows& next) {
  std::size_t bytes = 0;
  const std::span<PrefetchedRows::Row> targets = next.rows();
  auto target = targets.begin();
  for (PrefetchedRows::Row& row : cached_.rows()) {
    while (target != targets.end() && target->key < row.key) ++target;
    if (target == targets.end() || target->key != row.key || !row.is_read) continue;
    std::swap(*target, row);
    bytes += SizeOf(target->value);
  }
  for (const std::string& key : uncached_) {
    const auto position = next.Find(key);
    if (!position || bytes > knobs.prefetched_bytes_max) continue;
    targets[*position].value = store_.Get(key);
    bytes += SizeOf(targets[*position].value);
  }
  return bytes;
}

sm::WriteBatch RowCache::Advance(PrefetchedRows& next) {
  const bool is_usable = !is_next_stale_ && CarryOver(next) <= knobs.prefetched_bytes_max;
  is_next_stale_ = false;
  uncached_.clear();
  uncached_bytes_ = 0;
  sm::WriteBatch evicted;
  const auto evict = [&evicted](PrefetchedRows& rows) {
    for (PrefetchedRows::Row& row : rows.rows()) {
      if (row.is_dirty) evicted.changes.push_back({std::move(row.key), std::move(row.value)});
    }
  };
  evict(cached_);
  std::swap(cached_, next);
  if (!is_usable) {
    evict(cached_);
    cached_ = {};
  }
  dirty_.clear();
  for (std::size_t position = 0; position < cached_.rows().size(); ++position) {
    if (cached_.rows()[position].is_dirty) dirty_.push_back(position);
  }
  return evicted;
}

}  // namespace metasrv::restore
