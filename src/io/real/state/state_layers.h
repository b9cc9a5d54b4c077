#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/state/engine.h"
#include "io/real/state/row_key.h"
#include "io/real/state/row_table.h"
#include "sm/store.h"

namespace metasrv::io {

// The state as a stack: rows of a layer hide those of the layers below. The reads are those of sm::Reader.
struct StateLayers {
  std::vector<std::shared_ptr<const RowTable>> tables;  // the newest first
  std::shared_ptr<const FrozenRows> base;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key, RowTable::Version version) const;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key,
                                                                                 RowTable::Version version) const;
  void GetMany(std::span<const std::string> keys, RowTable::Version version, const sm::Reader::RowVisitor& visit) const;
};

// A chunk of a scan: rows that were copied out of all layers, in order.
class StateChunk {
 public:
  // The rows at `version` with lower <= key < upper, until they are `bytes` or more; `upper` empty: no upper bound.
  StateChunk(const StateLayers& layers, RowTable::Version version, std::string_view lower, std::string_view upper,
             std::size_t bytes, ReadMode mode);

  [[nodiscard]] std::size_t count() const { return places_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
  [[nodiscard]] std::string_view key(std::size_t row) const;
  [[nodiscard]] std::string_view value(std::size_t row) const;
  // The key of the first row behind the chunk; none when there is no more, or when blocked().
  [[nodiscard]] const std::optional<std::string>& next() const { return next_; }
  // Reading the row behind the chunk would block.
  [[nodiscard]] bool blocked() const { return blocked_; }

 private:
  struct Place {
    std::size_t key;
    std::size_t value;
    std::size_t end;
  };
  void Add(std::string_view key, std::string_view value);

  std::string bytes_;
  std::vector<Place> places_;
  std::optional<std::string> next_;
  bool blocked_ = false;
};

}  // namespace metasrv::io
