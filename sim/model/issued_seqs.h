#pragma once

#include <cstdint>

namespace metasrv::sim {

// The seqs that a history has issued: none above `last`, and since its latest raise none up to `floor`.
struct IssuedSeqs {
  std::uint64_t floor = 0;
  std::uint64_t last = 0;

  // Returns whether `seq` is above all of them, or below a raise that its source has not seen.
  [[nodiscard]] bool AreClearOf(std::uint64_t seq) const { return seq > last || seq <= floor; }
};

}  // namespace metasrv::sim
