#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "node/driver/raft_driver.h"
#include "node/peers/addresses.h"
#include "node/peers/outbox.h"
#include "node/peers/replication_times.h"
#include "node/wire.h"

namespace metasrv::node {

// This node's connection to the other nodes: it keeps their addresses, notes when each last sent a message, and sends
// the messages to them.
class Peers {
 public:
  Peers(Context& context, RaftDriver& driver, Addresses addresses);

  // Queues a Raft message until the next Flush.
  void Enqueue(NodeId to, const Message& message) { outbox_.Add(to, message); }
  void Flush();
  // Sends `message` at once, or drops it if the address of `to` is unknown.
  void SendEncoded(NodeId to, MessageEncoder::Parts message);
  void Send(NodeId to, const Notice& notice) { SendEncoded(to, {encoder_.Encode(to, notice), nullptr}); }
  // A muted node sends nothing, because receivers would adopt the sender's address as the address of its node id.
  void SetMuted(bool muted) { muted_ = muted; }
  // `epochs` returns the leader epochs of this node's log, which are attached to each vote request.
  void SetOwnEpochs(std::function<pb::Epochs()> epochs) { own_epochs_ = std::move(epochs); }
  void Stop();

  // Called for each admitted message. `bytes` is its encoded size.
  void OnReceived(const Decoded& message, std::size_t bytes);
  void OnDisconnect(const Endpoint& peer);
  // Called when `entry`, which changes the node table, has been applied.
  void OnNodeCommand(const Entry& entry);

  // Returns the nodes from which a message has arrived within the last `span`.
  [[nodiscard]] NodeSet HeardWithin(Duration span) const;
  // Returns the members that still run upstream's program.
  [[nodiscard]] NodeSet UpstreamMembers() const;
  void FillStatus(NodeStatus& status) const;
  [[nodiscard]] Addresses& addresses() { return addresses_; }
  [[nodiscard]] MessageEncoder& encoder() { return encoder_; }

 private:
  void SendRaftMessage(NodeId to, const Message& message);
  // Sends to the address of `to` in the node table, if its latest message came from a different address.
  void SendAheadIfBacklogged(NodeId to, const Message& message, const std::string& encoded);
  void SendToRecordedAddress(NodeId to, MessageEncoder::Parts message);
  [[nodiscard]] bool IsSilent(NodeId node) const;
  [[nodiscard]] bool IsUsedByLiveMember(const Endpoint& address) const;
  void SendTo(const Endpoint& there, MessageEncoder::Parts message);

  Context& context_;
  RaftDriver& driver_;
  Addresses addresses_;
  MessageEncoder encoder_;
  std::function<pb::Epochs()> own_epochs_;
  std::map<NodeId, std::uint64_t> rounds_;  // the confirmation round of the last append to each peer
  Outbox outbox_;
  ReplicationTimes replication_times_{context_};
  std::map<NodeId, std::uint64_t> received_bytes_;
  std::map<NodeId, Instant> last_heard_;
  // The address from which each node's last append came. A leader's address in `addresses_` may be that of a copy of
  // its directory.
  std::map<NodeId, Endpoint> append_sources_;
  Timer disconnect_{context_.env.loop};  // delays the report of a leader's disconnect to Raft
  bool muted_ = false;
};

}  // namespace metasrv::node
