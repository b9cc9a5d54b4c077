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
  // `world` must outlive this.
  explicit SimStreams(World& world, const StreamFaults& faults = {}) : world_(world), faults_(faults) {}
  SimStreams(const SimStreams&) = delete;
  SimStreams& operator=(const SimStreams&) = delete;

  // The new faults also apply to established connections.
  void SetFaults(const StreamFaults& faults) { faults_ = faults; }

  [[nodiscard]] const StreamFaults& faults() const { return faults_; }

  // Opens a port of the process `owner`. Its connections end with that process. This object must outlive the listener.
  [[nodiscard]] std::unique_ptr<Listener> Listen(const Endpoint& at, Actor owner);
  // Opens a connection from `owner`. If `reads` is false, `owner` never reads what the other side sends.
  [[nodiscard]] std::unique_ptr<Stream> Dial(const Endpoint& to, Actor owner, bool reads = true);
  // Opens a connection whose handshake fails, although the other side is running.
  [[nodiscard]] std::unique_ptr<Stream> DialWithFailingHandshake(const Endpoint& to, Actor owner);
  // Opens a connection from the machine of `owner` over `network`, which must outlive this.
  [[nodiscard]] std::unique_ptr<Stream> DialOver(SimNetwork& network, const Endpoint& to, Actor owner,
                                                 NameCache& names);
  // Returns a resolver that queries the DNS of `network`, for the NameCache of `owner`.
  [[nodiscard]] NameCache::Resolver ResolverOf(SimNetwork& network, Actor owner);
  // Returns the open connections that `from` has dialled to `to` with DialOver.
  [[nodiscard]] std::vector<std::shared_ptr<SimPipe>> Between(NodeId from, NodeId to) const;

 private:
  friend class SimListener;
  void Connect(SimNetwork& network, const std::shared_ptr<SimPipe>& pipe, NodeId from,
               const std::vector<NodeId>& machines);
  void OnSynArrived(const Endpoint& to, const std::shared_ptr<SimPipe>& pipe);

  World& world_;
  StreamFaults faults_;
  std::map<Endpoint, SimListener*> listeners_;
  std::map<std::pair<NodeId, NodeId>, std::vector<std::weak_ptr<SimPipe>>> routed_;  // by dialler and acceptor
};

}  // namespace metasrv::io
