#include "stores/state/shared_chunks.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "stores/knobs.h"

namespace metasrv::stores {
namespace {

// Returns whether no row table has a row of any version in the chunk's range. A table never loses a row, so a true
// result also holds for the past.
bool IsOnlyInBase(const StateLayers& layers, std::string_view lower, std::string_view upper, const StateChunk& chunk) {
  const std::string_view end = chunk.next() ? std::string_view(*chunk.next()) : upper;
  return std::ranges::none_of(layers.tables, [&](const auto& table) {
    const RowTable::Cursor rows(*table, lower);
    return rows.Valid() && rows.key() < end;
  });
}

// Compares the pointers without locking `one`, because releasing the last reference to an engine snapshot may block.
bool IsSame(const std::weak_ptr<const FrozenRows>& one, const std::shared_ptr<const FrozenRows>& other) {
  return !one.owner_before(other) && !other.owner_before(one);
}

}  // namespace

std::optional<SharedChunks::Position> SharedChunks::Find(const StateLayers& layers, std::string_view lower,
                                                         std::string_view upper) const {
  const io::MutexLock lock(mutex_);
  for (const Offered& offered : offered_) {
    if (!IsSame(offered.base, layers.base) || offered.upper != upper || lower < offered.lower) continue;
    std::shared_ptr<const StateChunk> chunk = offered.chunk.lock();
    if (chunk == nullptr || chunk->key(chunk->count() - 1) < lower) continue;
    if (!IsOnlyInBase(layers, lower, upper, *chunk)) return std::nullopt;
    const auto is_before = [&](std::size_t row) { return chunk->key(row) < lower; };
    const std::size_t row = *std::ranges::partition_point(std::views::iota(std::size_t{0}, chunk->count()), is_before);
    return Position{std::move(chunk), row};
  }
  return std::nullopt;
}

void SharedChunks::Offer(const StateLayers& layers, std::string_view lower, std::string_view upper,
                         const std::shared_ptr<const StateChunk>& chunk) {
  if (chunk->count() == 0 || !IsOnlyInBase(layers, lower, upper, *chunk)) return;
  const io::MutexLock lock(mutex_);
  std::erase_if(offered_, [](const Offered& offered) { return offered.chunk.expired(); });
  offered_.push_front({layers.base, std::string(lower), std::string(upper), chunk});
  if (offered_.size() > knobs.shared_chunks_max) offered_.pop_back();
}

}  // namespace metasrv::stores
