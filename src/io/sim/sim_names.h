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

// DNS as the processes of a world see it. An address is a machine. Without a fault a name has one address: the machine
// that is registered under it.
class SimNames {
 public:
  struct Answer {
    Duration delay;
    bool is_down = false;
    bool denies = false;
    std::vector<NodeId> machines = {};  // none: the name is unknown
  };

  // --- Faults ---
  // Every lookup of `asker` takes `delay`, and with `is_down` it fails then.
  void SetResolver(NodeId asker, Duration delay, bool is_down) { resolvers_[asker] = {delay, is_down}; }
  // Every lookup of `asker` yields "no such name".
  void DenyAll(NodeId asker) { resolvers_[asker] = {.delay = {}, .denies = true}; }
  // The process `asker` has cached an address of `host` that has passed to `machine`. None: the entry has expired.
  void SetStale(Actor asker, const std::string& host, std::optional<NodeId> machine) {
    stale_[KeyOf(asker, host)] = machine;
  }
  // Every lookup of `host` yields `machine` first.
  void AddAddress(const std::string& host, NodeId machine) { others_[host].push_back(machine); }
  // Ends slow, failing and stale lookups. Further addresses stay.
  void Mend();

  // --- For dialers ---
  // `owner`: the machine that is registered under `host`.
  [[nodiscard]] Answer LookUp(Actor asker, const std::string& host, std::optional<NodeId> owner) const;
  // What a connection to `machine` shows as its peer.
  [[nodiscard]] static std::string AddressOf(NodeId machine) { return "ip-" + std::to_string(machine.value()); }

 private:
  using Key = std::tuple<std::uint32_t, std::uint32_t, std::string>;
  [[nodiscard]] static Key KeyOf(Actor asker, const std::string& host) { return {asker.node, asker.incarnation, host}; }

  std::map<NodeId, Answer> resolvers_;
  std::map<Key, std::optional<NodeId>> stale_;
  std::map<std::string, std::vector<NodeId>> others_;
};

}  // namespace metasrv::io
