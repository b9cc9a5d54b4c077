#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "restore/prefetched_rows.h"
#include "sm/store.h"

namespace metasrv::restore {

// A write-back cache of prefetched rows in front of a replay's store. The cache never writes to the store: it returns
// batches, which the caller writes.
class RowCache final : public sm::Reader {
 public:
  // `store` must outlive the cache.
  explicit RowCache(const sm::Reader& store) : store_(store) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  // Requires: no row of the range is dirty.
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  // Returns a blocked iterator if a row of the range is dirty.
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;

  void Warm(std::span<const std::string_view> keys) const { cached_.Warm(keys); }

  // Applies the changes of cached rows to the cache, and removes them from `batch`.
  void Absorb(sm::WriteBatch& batch);
  [[nodiscard]] sm::WriteBatch TakeDirty();
  // Drops all cached rows, after a write to the store that bypassed Absorb. Requires: no row is dirty.
  void Invalidate();
  // Swaps the cached rows with `next`, and returns the dirty rows that are evicted. Requires: `next` was read from a
  // snapshot taken after the previous call's result was written.
  [[nodiscard]] sm::WriteBatch Advance(PrefetchedRows& next);

 private:
  [[nodiscard]] bool MayScan(std::string_view lower, std::string_view upper) const;
  void NoteUncached(const std::string& key);
  // Updates `next` with the values that have changed since its snapshot. Returns the total size of the updated values.
  std::size_t CarryOver(PrefetchedRows& next);

  const sm::Reader& store_;
  PrefetchedRows cached_;
  std::vector<std::size_t> dirty_;  // positions in `cached_`
  // The records that were written directly to the store since the last Advance. The next prefetched rows may hold their
  // old values.
  std::vector<std::string> uncached_;
  std::size_t uncached_bytes_ = 0;
  bool is_next_stale_ = false;  // the next prefetched rows may be stale beyond the keys in `uncached_`
};

}  // namespace metasrv::restore
