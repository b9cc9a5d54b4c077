#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/mutex.h"
#include "stores/state/state_layers.h"

namespace metasrv::stores {

// Lets concurrent scans of one range read each row from the engine only once, as when all clients reconnect and load
// the same prefix. A chunk is shared only if no row table has a row in its range, because only there do all views of
// one engine snapshot agree. A chunk is freed with the last scan that uses it. Thread-safe.
class SharedChunks {
 public:
  struct Position {
    std::shared_ptr<const StateChunk> chunk;
    std::size_t row = 0;
  };

  // Returns the position in a shared chunk at which a scan of lower <= key < upper can continue, if there is one.
  // Requires: `upper` is not empty.
  [[nodiscard]] std::optional<Position> Find(const StateLayers& layers, std::string_view lower,
                                             std::string_view upper) const;
  // Offers `chunk` to other scans. Requires: `chunk` was loaded with these arguments, and is not blocked.
  void Offer(const StateLayers& layers, std::string_view lower, std::string_view upper,
             const std::shared_ptr<const StateChunk>& chunk);

 private:
  struct Offered {
    std::weak_ptr<const FrozenRows> base;
    std::string lower;
    std::string upper;
    std::weak_ptr<const StateChunk> chunk;
  };

  mutable io::Mutex mutex_;
  std::deque<Offered> offered_ ABSL_GUARDED_BY(mutex_);  // the newest first
};

}  // namespace metasrv::stores
