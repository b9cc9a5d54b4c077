#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "server/api/observer.h"
#include "server/knobs.h"
#include "server/top_service/space_saving.h"
#include "server/top_service/summary.h"

namespace metasrv::server::top {

[[nodiscard]] const char* CallText(CallName name);

// The statistics of the calls that ended within one period of a few seconds, in a fixed amount of memory.
struct Window {
  struct CallTotal {
    std::uint64_t count = 0;
    Stats stats;
  };
  struct KeyStats {
    Stats stats;
    SpaceSaving<4> clients;

    void Clear() {
      stats.Clear();
      clients.Clear();
    }
  };
  struct TimedCall {
    Instant ended;
    SlowCall call;
  };

  Instant begin;
  bool is_sampled = false;
  std::array<CallTotal, std::to_underlying(CallName::kOther) + 1> calls{};  // indexed by CallName; not sampled
  SpaceSaving<256, Stats> clients;
  SpaceSaving<128, KeyStats> prefixes;
  SpaceSaving<256, KeyStats> keys;
  SpaceSaving<128, KeyStats> failed_conditions;
  std::vector<TimedCall> slowest;  // the slowest first; never sampled

  void Reset(Instant now);
  [[nodiscard]] bool IsAmongSlowest(Duration took) const {
    return slowest.size() < knobs.top_slowest_max || took > slowest.back().call.took;
  }
  // Adds a call to `slowest`. Requires: IsAmongSlowest holds for its duration.
  void AddSlow(TimedCall slow);
};

// Adds up `windows`, the latest of which ends at `now`.
[[nodiscard]] Summary Summarize(std::span<const Window* const> windows, Instant now, WallMillis wall_now);

}  // namespace metasrv::server::top
