#include "restore/prefetched_rows.h"

#include <algorithm>
#include <bit>
#include <functional>

#include "restore/knobs.h"
#include "sm/layout.h"

namespace metasrv::restore {
namespace {

constexpr std::size_t kCacheLineBytes = 64;
// The hardware prefetches the rest of a longer value.
constexpr std::size_t kWarmedBytesMax = 512;

// This must be inlined: GCC treats a function that only prefetches as free of side effects, and drops calls to it.
[[gnu::always_inline]] inline void WarmBytes(const void* bytes, std::size_t size) {
  const auto* const begin = static_cast<const char*>(bytes);
  for (std::size_t at = 0; at < std::min(size, kWarmedBytesMax); at += kCacheLineBytes) __builtin_prefetch(begin + at);
  __builtin_prefetch(begin + size);
}

}  // namespace

PrefetchedRows::PrefetchedRows(std::vector<std::string_view> keys) {
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  rows_.reserve(keys.size());
  slots_.resize(std::bit_ceil(4 * keys.size()));
  for (const std::string_view key : keys) {
    rows_.push_back({sm::RecordRow(key)});
    std::size_t slot = FirstSlot(key);
    while (slots_[slot] != 0) slot = NextSlot(slot);
    slots_[slot] = static_cast<std::uint32_t>(rows_.size());
  }
}

std::size_t PrefetchedRows::FirstSlot(std::string_view key) const {
  return std::hash<std::string_view>()(key) & (slots_.size() - 1);
}

std::optional<std::size_t> PrefetchedRows::Find(std::string_view row) const {
  if (rows_.empty() || !row.starts_with(sm::kRecordTable)) return std::nullopt;
  for (std::size_t slot = FirstSlot(sm::KeyOfRecordRow(row)); slots_[slot] != 0; slot = NextSlot(slot)) {
    const std::size_t position = slots_[slot] - 1;
    if (rows_[position].key == row && rows_[position].is_read) return position;
  }
  return std::nullopt;
}

// The passes are separate because each one dereferences memory that the previous pass has prefetched.
void PrefetchedRows::Warm(std::span<const std::string_view> keys) const {
  if (rows_.empty()) return;
  for (const std::string_view key : keys) WarmBytes(key.data(), key.size());
  std::vector<std::uint32_t> entries;
  entries.reserve(keys.size());
  for (const std::string_view key : keys) entries.push_back(slots_[FirstSlot(key)]);
  std::erase(entries, 0U);
  for (const std::uint32_t entry : entries) WarmBytes(&rows_[entry - 1], sizeof(Row));
  for (const std::uint32_t entry : entries) {
    const Row& row = rows_[entry - 1];
    WarmBytes(row.key.data(), row.key.size());
    if (row.value) WarmBytes(row.value->data(), row.value->size());
  }
}

void RowPrefetch::Read(const sm::Reader& state) {
  const std::span<PrefetchedRows::Row> rows = rows_.rows();
  for (std::size_t begin = 0; (begin = claimed_.fetch_add(knobs.claimed_rows)) < rows.size();) {
    for (PrefetchedRows::Row& row : rows.subspan(begin, std::min(knobs.claimed_rows, rows.size() - begin))) {
      if (bytes_ >= knobs.prefetched_bytes_max) return;
      row.value = state.Get(row.key);
      row.is_read = true;
      if (row.value) bytes_ += row.value->size();
    }
  }
}

}  // namespace metasrv::restore
