#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "io/real/state/state_layers.h"

namespace metasrv::io {

// Lets concurrent scans of one range read each row from the engine once, as when all clients reconnect and load the
// same prefix. A chunk is shared only where no row table has a row, because there the views of one base are equal. It
// is freed with its last scan. Thread-safe.
class SharedChunks {
 public:
  struct Position {
    std::shared_ptr<const StateChunk> chunk;
    std::size_t row = 0;
  };

  // Where a scan of lower <= key < upper can continue. Requires: `upper` is not empty.
  [[nodiscard]] std::optional<Position> Find(const StateLayers& layers, std::string_view lower,
                                             std::string_view upper) const;
  // Requires: `chunk` was loaded with these arguments, and is not blocked.
  void Offer(const StateLayers& layers, std::string_view lower, std::string_view upper,
             const std::shared_ptr<const StateChunk>& chunk);

 private:
  struct Offered {
    std::weak_ptr<const FrozenRows> base;
    std::string lower;
    std::string upper;
    std::weak_ptr<const StateChunk> chunk;
  };

  mutable std::mutex mutex_;
  std::deque<Offered> offered_;  // the newest first
};

}  // namespace metasrv::io
