#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "common/time.h"

namespace metasrv::server::top {

// Errors, bytes and latencies of a set of calls. Sets of different windows and nodes can be merged.
struct Stats {
  // The latency histogram has four buckets for each doubling, from 16 µs to two minutes. The last bucket has no upper
  // bound.
  static constexpr std::size_t kBuckets = 88;

  std::uint64_t errors = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  Duration longest;
  std::array<std::uint32_t, kBuckets> latencies{};

  // Adds `weight` calls, without their bytes.
  void AddCalls(Duration took, bool ok, std::uint32_t weight);
  void Merge(const Stats& other);
  void Clear() { *this = {}; }

  // Returns the 99th percentile of the latency, or zero if there are no calls. Below two minutes, the result exceeds
  // the true value by at most 25 % or 16 µs.
  [[nodiscard]] Duration P99() const;
};

}  // namespace metasrv::server::top
