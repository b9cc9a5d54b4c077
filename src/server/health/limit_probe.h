#pragma once

#include <array>
#include <cstdint>
#include <set>

#include "common/time.h"
#include "net/limit.h"

namespace metasrv::server {

// Remembers which limits have refused a client lately.
class LimitProbe {
 public:
  // Clients retry within this time, so a limit that still applies stays visible.
  static constexpr Duration kMemory = Duration::Seconds(30);

  // `refusals` outlives this object.
  explicit LimitProbe(const net::Refusals& refusals) : refusals_(refusals) {}

  // Called at every poll.
  void Check(Instant now) {
    for (const net::Limit limit : net::kLimits) {
      Seen& seen = seen_.at(std::to_underlying(limit));
      if (seen.count != refusals_.count(limit)) seen = {refusals_.count(limit), now + kMemory};
    }
  }

  // Returns the numeric values of those limits.
  [[nodiscard]] std::set<std::uint64_t> Reached(Instant now) const {
    std::set<std::uint64_t> reached;
    for (const net::Limit limit : net::kLimits) {
      const Seen& seen = seen_.at(std::to_underlying(limit));
      if (seen.count != refusals_.count(limit) || now < seen.until) reached.insert(std::to_underlying(limit));
    }
    return reached;
  }

 private:
  struct Seen {
    std::uint64_t count = 0;
    Instant until;
  };

  const net::Refusals& refusals_;
  std::array<Seen, net::kLimits.size()> seen_;
};

}  // namespace metasrv::server
