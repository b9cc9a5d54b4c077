#include "server/top_service/stats.h"

#include <algorithm>
#include <bit>
#include <numeric>

namespace metasrv::server::top {
namespace {

constexpr std::int64_t kUnitMicros = 16;

// The bucket index encodes the duration in units of 16 µs like a floating-point number: an exponent and two mantissa
// bits.
std::size_t BucketOf(Duration took) {
  const auto units = static_cast<std::size_t>(std::max<std::int64_t>(took.micros(), 0) / kUnitMicros);
  if (units < 4) return units;
  const auto shift = static_cast<std::size_t>(std::bit_width(units)) - 3;
  return std::min(4 * shift + (units >> shift), Stats::kBuckets - 1);
}

Duration LowerBoundOf(std::size_t bucket) {
  const std::size_t units = bucket < 4 ? bucket : (4 + bucket % 4) << (bucket / 4 - 1);
  return Duration::Micros(static_cast<std::int64_t>(units) * kUnitMicros);
}

}  // namespace

void Stats::AddCalls(Duration took, bool ok, std::uint32_t weight) {
  if (!ok) errors += weight;
  longest = std::max(longest, took);
  latencies[BucketOf(took)] += weight;
}

void Stats::Merge(const Stats& other) {
  errors += other.errors;
  received_bytes += other.received_bytes;
  sent_bytes += other.sent_bytes;
  longest = std::max(longest, other.longest);
  for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) latencies[bucket] += other.latencies[bucket];
}

Duration Stats::P99() const {
  const std::uint64_t calls = std::accumulate(latencies.begin(), latencies.end(), std::uint64_t{0});
  std::uint64_t faster = 0;
  for (std::size_t bucket = 0; bucket + 1 < kBuckets; ++bucket) {
    faster += latencies[bucket];
    if (faster * 100 >= calls * 99) return std::min(longest, LowerBoundOf(bucket + 1));
  }
  return longest;
}

}  // namespace metasrv::server::top
