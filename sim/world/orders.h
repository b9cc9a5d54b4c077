#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::sim {

// A fault that a person asked for, at one moment of the faults' phase.
struct Order {
  enum class Kind : std::uint8_t {
    kCrash,   // the power goes, and comes back after `span`
    kKill,    // the process dies, and is started again after `span`
    kPause,   // the process stands still
    kCut,     // nobody hears the node, and it hears nobody
    kStall,   // its disk completes nothing
    kLead,    // an operator asks the leader to hand over to the node
    kRemove,  // an operator removes the node from the cluster
    kCount,
  };
  Kind kind{};
  NodeId node;
  Instant at;
  Duration span;

  friend bool operator==(const Order&, const Order&) = default;
};

// "pause:2:1234567:800": node 2, at that microsecond, for 800 ms. Errors: what is wrong with it.
[[nodiscard]] std::expected<Order, std::string> ParseOrder(std::string_view text);
[[nodiscard]] std::string ToString(const Order& order);

}  // namespace metasrv::sim
