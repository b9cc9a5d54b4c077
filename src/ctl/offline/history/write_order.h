#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace metasrv::ctl {

// An order of the writes of an undo, which are known here by their numbers.
struct WriteOrder {
  struct Edge {
    std::size_t earlier;
    std::size_t later;
  };

  // Sorts topologically. Writes without an edge keep their order.
  [[nodiscard]] static WriteOrder Of(std::size_t count, std::span<const Edge> edges);

  std::vector<std::size_t> writes = {};
  // The range of `writes` that lies on or between cycles. Only the edges within this range may point backwards.
  std::size_t cycles_begin = 0;
  std::size_t cycles_end = 0;
};

}  // namespace metasrv::ctl
