#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sm/store.h"
#include "stores/state/engine.h"
#include "stores/state/row_key.h"
#include "stores/state/row_table.h"

namespace metasrv::stores {

// The state as a stack of row tables on top of an engine snapshot, `base`. A layer's rows hide those of the layers
// below. The methods behave like those of sm::Reader.
struct StateLayers {
  std::vector<std::shared_ptr<const RowTable>> tables;  // the newest first
  std::shared_ptr<const FrozenRows> base;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key, RowTable::Version version) const;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key,
                                                                                 RowTable::Version version) const;
  void GetMany(std::span<const std::string_view> keys, RowTable::Version version,
               const sm::Reader::RowVisitor& visit) const;
};

// A chunk of a scan: rows that were copied out of all layers, in order.
class StateChunk {
 public:
  // Copies the rows at `version` with lower <= key < upper, until their size reaches `bytes`. An empty `upper` means no
  // upper bound. `previous` is the chunk whose next() is `lower`, or null.
  StateChunk(const StateLayers& layers, RowTable::Version version, std::string_view lower, std::string_view upper,
             std::size_t bytes, ReadMode mode, const StateChunk* previous = nullptr);

  [[nodiscard]] std::size_t count() const { return offsets_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
  [[nodiscard]] std::string_view key(std::size_t row) const;
  [[nodiscard]] std::string_view value(std::size_t row) const;
  // Returns the key of the first row after the chunk, or nullopt at the end of the range or if blocked().
  [[nodiscard]] const std::optional<std::string>& next() const { return next_; }
  // Returns whether reading the row after the chunk would block.
  [[nodiscard]] bool blocked() const { return blocked_; }

 private:
  // The offsets in `bytes_` of one row's key, value and end.
  struct RowOffsets {
    std::size_t key;
    std::size_t value;
    std::size_t end;
  };
  void Add(std::string_view key, std::string_view value);

  std::string bytes_;
  std::vector<RowOffsets> offsets_;
  std::optional<std::string> next_;
  // The snapshot `base_` has no row from `next_` to before `engine_next_`, or to its end if that is nullopt. The next
  // chunk seeks there, because a seek to `next_` would skip the same tombstones and newer rows again for each chunk.
  std::weak_ptr<const FrozenRows> base_;
  std::optional<std::string> engine_next_;
  bool blocked_ = false;
};

}  // namespace metasrv::stores
