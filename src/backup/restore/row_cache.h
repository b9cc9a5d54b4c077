#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "backup/restore/prefetched_rows.h"
#include "sm/store.h"

namespace metasrv::restore {

// A write-back cache of prefetched rows in front of a store. The caller writes the batches that it returns.
class RowCache final : public sm::Reader {
 public:
  // `store` outlives this.
  explicit RowCache(const sm::Reader& store) : store_(store) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  // Requires: no row of the range is dirty.
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  // Is blocked where Scan is not allowed.
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;

  void Warm(std::span<const std::string_view> keys) const { cached_.Warm(keys); }

  // Takes the changes of cached rows out of `batch`.
  void Absorb(sm::WriteBatch& batch);
  [[nodiscard]] sm::WriteBatch TakeDirty();
  // After the store has changed in a way that Absorb has not seen. Requires: no row is dirty.
  void Invalidate();
  // Exchanges the cached rows with `next`, and returns the dirty ones that are no longer cached. Requires: `next` was
  // read from a snapshot that is newer than the write of the previous result.
  [[nodiscard]] sm::WriteBatch Advance(PrefetchedRows& next);

 private:
  [[nodiscard]] bool MayScan(std::string_view lower, std::string_view upper) const;
  void NoteUncached(const std::string& key);
  // Gives `next` the newer values of this cache. Returns their size.
  std::size_t CarryOver(PrefetchedRows& next);

  const sm::Reader& store_;
  PrefetchedRows cached_;
  std::vector<std::size_t> dirty_;  // positions in `cached_`
  // Records that were written past the cache since the last Advance; the next rows may have their old values.
  std::vector<std::string> uncached_;
  std::size_t uncached_bytes_ = 0;
  bool is_next_stale_ = false;  // in more rows than `uncached_` has
};

}  // namespace metasrv::restore
