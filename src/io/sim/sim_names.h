#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "io/sim/world.h"

namespace metasrv::io {

// Simulated DNS. An address stands for a machine. Without a fault a name has one address, that of the machine
// registered under the name.
class SimNames {
 public:
  struct Answer {
    Duration delay;
    bool is_down = false;               // the resolver fails
    bool returns_nxdomain = false;      // the resolver reports that the name does not exist
    std::vector<NodeId> machines = {};  // empty if the name is unknown
  };

  // --- Faults ---
  // Makes every lookup by `requester` take `delay`, and then fail if `is_down`.
  void SetResolver(NodeId requester, Duration delay, bool is_down) { resolvers_[requester] = {delay, is_down}; }
  // Makes every lookup by `requester` return "no such name".
  void ReturnNxdomain(NodeId requester) { resolvers_[requester] = {.delay = {}, .returns_nxdomain = true}; }
  // Gives the process `requester` a stale cache entry that resolves `host` to `machine`. nullopt expires the entry.
  void SetStale(Actor requester, const std::string& host, std::optional<NodeId> machine) {
    stale_[KeyOf(requester, host)] = machine;
  }
  // Makes every lookup of `host` return `machine` before the registered address.
  void AddAddress(const std::string& host, NodeId machine) { extra_addresses_[host].push_back(machine); }
  // Ends slow, failing and stale lookups. The addresses from AddAddress stay.
  void ClearFaults();

  // --- For dialers ---
  // `owner` is the machine that is registered under `host`, if any.
  [[nodiscard]] Answer LookUp(Actor requester, const std::string& host, std::optional<NodeId> owner) const;
  // Returns the address of `machine`, as Stream::peer shows it.
  [[nodiscard]] static std::string AddressOf(NodeId machine) { return "ip-" + std::to_string(machine.value()); }

 private:
  // The requester's node and restart count, and the host.
  using Key = std::tuple<std::uint32_t, std::uint32_t, std::string>;
  [[nodiscard]] static Key KeyOf(Actor requester, const std::string& host) {
    return {requester.node, requester.incarnation, host};
  }

  std::map<NodeId, Answer> resolvers_;
  std::map<Key, std::optional<NodeId>> stale_;
  std::map<std::string, std::vector<NodeId>> extra_addresses_;
};

}  // namespace metasrv::io
