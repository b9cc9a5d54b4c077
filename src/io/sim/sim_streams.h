#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "common/ids.h"
#include "io/name_cache.h"
#include "io/sim/faults.h"
#include "io/sim/world.h"
#include "io/stream.h"

namespace metasrv::io {

class SimListener;
class SimNetwork;
class SimPipe;

// The connections of a world, from clients or machines to the ports of nodes. Faults are drawn under the names
// "stream.*".
class SimStreams {
 public:
  // `world` outlives this.
  explicit SimStreams(World& world, const StreamFaults& faults = {}) : world_(world), faults_(faults) {}
  SimStreams(const SimStreams&) = delete;
  SimStreams& operator=(const SimStreams&) = delete;

  // Counts for connections that stand, too.
  void SetFaults(const StreamFaults& faults) { faults_ = faults; }

  [[nodiscard]] const StreamFaults& faults() const { return faults_; }

  // A port of `owner`, whose life its connections share. This outlives the listener.
  [[nodiscard]] std::unique_ptr<Listener> Listen(const Endpoint& at, Actor owner);
  // A connection that `owner` makes. Without `reads` it never takes what the other side sends.
  [[nodiscard]] std::unique_ptr<Stream> Dial(const Endpoint& to, Actor owner, bool reads = true);
  // One that never stands, although the other side runs.
  [[nodiscard]] std::unique_ptr<Stream> DialInVain(const Endpoint& to, Actor owner);
  // A connection from the machine of `owner` over `network`, which outlives this.
  [[nodiscard]] std::unique_ptr<Stream> DialOver(SimNetwork& network, const Endpoint& to, Actor owner,
                                                 NameCache& names);
  // The DNS of `network`, for the NameCache of `owner`.
  [[nodiscard]] NameCache::Resolver ResolverOf(SimNetwork& network, Actor owner);
  // Those that `from` has dialled to `to` in this way, and still uses.
  [[nodiscard]] std::vector<std::shared_ptr<SimPipe>> Between(NodeId from, NodeId to) const;

 private:
  friend class SimListener;
  void Connect(SimNetwork& network, const std::shared_ptr<SimPipe>& pipe, NodeId from,
               const std::vector<NodeId>& machines);
  void Reach(const Endpoint& to, const std::shared_ptr<SimPipe>& pipe);

  World& world_;
  StreamFaults faults_;
  std::map<Endpoint, SimListener*> listeners_;
  std::map<std::pair<NodeId, NodeId>, std::vector<std::weak_ptr<SimPipe>>> routed_;
};

}  // namespace metasrv::io
