#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <utility>

namespace metasrv::net {

// A limit of the node that makes it refuse valid work. The numeric values are part of the peer protocol.
enum class Limit : std::uint8_t {
  kConnections = 0,
  kCalls = 1,
  kWatches = 2,
  kRequests = 3,  // the memory or the number of the requests that are in progress
};

inline constexpr std::array kLimits = {Limit::kConnections, Limit::kCalls, Limit::kWatches, Limit::kRequests};

[[nodiscard]] constexpr const char* ToString(Limit limit) {
  return std::array{"connections", "calls", "watches", "requests"}.at(std::to_underlying(limit));
}

// Counts how often each limit has refused a client. Thread-safe.
class Refusals {
 public:
  void Count(Limit limit) { counts_.at(std::to_underlying(limit)).fetch_add(1, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t count(Limit limit) const { return counts_.at(std::to_underlying(limit)); }

 private:
  std::array<std::atomic<std::uint64_t>, kLimits.size()> counts_{};
};

}  // namespace metasrv::net
