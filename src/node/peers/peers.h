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

// The other nodes, as this one knows them: their addresses, when they were last heard, and the messages to them.
class Peers {
 public:
  Peers(Context& context, RaftDriver& driver, Addresses addresses);

  // Queues a message of Raft until the next Flush.
  void Enqueue(NodeId to, const Message& message) { outbox_.Add(to, message); }
  void Flush();
  // Sends at once. The message is dropped if the address of `to` is not known.
  void SendEncoded(NodeId to, MessageEncoder::Parts message);
  void Send(NodeId to, const Notice& notice) { SendEncoded(to, {encoder_.Encode(to, notice), nullptr}); }
  // A muted node sends nothing, because receivers take a sender's address for that of its node.
  void SetMuted(bool muted) { muted_ = muted; }
  // `epochs` returns those of this node's log, which go with each of its vote requests.
  void SetOwnEpochs(std::function<pb::Epochs()> epochs) { own_epochs_ = std::move(epochs); }
  void Stop();

  // An admitted message of `bytes` has arrived.
  void OnReceived(const Decoded& message, std::size_t bytes);
  void OnDisconnect(const Endpoint& peer);
  // `entry` was applied, and holds a command on the node table.
  void OnNodeCommand(const Entry& entry);

  [[nodiscard]] NodeSet HeardWithin(Duration span) const;
  // As Node::UpstreamMembers.
  [[nodiscard]] NodeSet UpstreamMembers() const;
  void FillStatus(NodeStatus& status) const;
  [[nodiscard]] Addresses& addresses() { return addresses_; }
  [[nodiscard]] MessageEncoder& encoder() { return encoder_; }

 private:
  void SendRaftMessage(NodeId to, const Message& message);
  // Sends to the address in the node table, if the node was heard elsewhere since.
  void SendWhereRecorded(NodeId to, MessageEncoder::Parts message);
  [[nodiscard]] bool IsSilent(NodeId node) const;
  [[nodiscard]] bool IsTaken(const Endpoint& address) const;
  void SendTo(const Endpoint& there, MessageEncoder::Parts message);

  Context& context_;
  RaftDriver& driver_;
  Addresses addresses_;
  MessageEncoder encoder_;
  std::function<pb::Epochs()> own_epochs_;
  Outbox outbox_;
  ReplicationTimes replication_times_{context_};
  std::map<NodeId, std::uint64_t> received_bytes_;
  std::map<NodeId, Instant> last_heard_;
  // The source of each node's last append. A leader's entry in `addresses_` may be that of a copy of its directory.
  std::map<NodeId, Endpoint> led_from_;
  Timer disconnect_{context_.env.loop};
  bool muted_ = false;
};

}  // namespace metasrv::node
