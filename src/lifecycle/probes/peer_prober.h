#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/time.h"
#include "lifecycle/base/profile.h"

namespace metasrv::lifecycle {

inline constexpr Duration kProbeInterval = Duration::Millis(200);
inline constexpr Duration kProbeTimeout = Duration::Seconds(2);

// How one address is probed.
struct ProbeTarget {
  std::optional<NodeId> expected{};  // the node that should be at this address
  Duration interval = kProbeInterval;
};
using ProbeTargets = std::map<Endpoint, ProbeTarget>;

// Schedules the Lifecycle's probes of peers, and keeps the latest response from each address. At most one probe per
// address is outstanding.
class PeerProber {
 public:
  struct Peer {
    std::optional<ProbeResponse> answer;       // nullopt if the latest probe failed, or the first one is outstanding
    std::optional<ProbeResponse> last_answer;  // the latest response, which is kept after a failure
    Instant answered_at;
    std::string error;         // why the latest probe failed
    bool timed_out = false;    // the latest probe failed by a timeout
    bool was_tried = false;    // at least one probe has ended
    bool is_hint = false;      // the address was added by AddHint
    bool has_claimed = false;  // the process at this address has treated this node as a member of its cluster
    bool is_asking = false;    // a probe is outstanding
    std::optional<NodeId> expected;
    std::optional<Instant> asked_at;
  };

  // Adds an address to probe although it is not a target. The address is forgotten when it does not answer.
  void AddHint(const Endpoint& address, bool has_claimed = false);

  // Returns the addresses to probe now, and marks their probes as outstanding. Forgets the addresses that are not in
  // `targets`, except untried hints and, with `keeps_hints`, hints that answer.
  [[nodiscard]] std::vector<Endpoint> StartDueProbes(Instant now, const ProbeTargets& targets, bool keeps_hints);

  // Requires: StartDueProbes has returned `address`, and this is the first result since.
  const Peer& OnResult(Instant now, const Endpoint& address, std::expected<ProbeResponse, std::string> result);

  [[nodiscard]] const std::map<Endpoint, Peer>& peers() const { return peers_; }
  // Returns null if `address` is not being probed.
  [[nodiscard]] const Peer* Find(const Endpoint& address) const;
  [[nodiscard]] bool WasTried(const Endpoint& address) const;

 private:
  static constexpr std::size_t kPeersMax = 64;  // beyond this many addresses, hints are ignored

  std::map<Endpoint, Peer> peers_;
};

}  // namespace metasrv::lifecycle
