#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::sim {

// A fault that a user has requested for one moment of the fault phase, with `--set do=...` or on the HTML page.
struct ManualFault {
  enum class Kind : std::uint8_t {
    kCrash,   // The power fails, and returns after `span`.
    kKill,    // The process is killed, and restarted after `span`.
    kPause,   // The process is paused for `span`.
    kCut,     // The node is cut off from all others for `span`.
    kStall,   // The node's disk completes nothing for `span`.
    kLead,    // The operator requests a leadership transfer to the node.
    kRemove,  // The operator removes the node from the cluster.
    kCount,
  };
  Kind kind{};
  NodeId node;
  Instant at;
  Duration span;

  friend bool operator==(const ManualFault&, const ManualFault&) = default;
};

// Parses text such as "pause:2:1234567:800", which pauses node 2 at that microsecond for 800 ms.
// Errors: the text is malformed.
[[nodiscard]] std::expected<ManualFault, std::string> ParseManualFault(std::string_view text);
[[nodiscard]] std::string ToString(const ManualFault& fault);

}  // namespace metasrv::sim
