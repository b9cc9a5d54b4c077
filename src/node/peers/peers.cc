#include "node/peers/peers.h"

#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

// A peer counts as silent after this long without a message. A live peer answers several times as often.
constexpr Duration kSilence = Duration::Seconds(1);

// Formats a change of the node table for the log file (administration.md §5.2).
std::string DescribeNodeCommand(const pb::Command& command) {
  if (command.has_add_node()) {
    const auto& add = command.add_node();
    return std::string("applied AddNode(") + (add.overriding() ? "overriding" : "non-overriding") +
           "): id=" + std::to_string(add.node_id()) + ", " + add.node().addr() + ":" +
           std::to_string(add.node().port()) + ", grpc=" + add.node().grpc_api_advertise_address();
  }
  if (command.has_remove_node()) return "applied RemoveNode: id=" + std::to_string(command.remove_node().node_id());
  return {};
}

}  // namespace

Peers::Peers(Context& context, RaftDriver& driver, Addresses addresses)
    : context_(context),
      driver_(driver),
      addresses_(std::move(addresses)),
      encoder_({context.id(),
                context.options.raft_advertise,
                driver.raft().incarnation(),
                {},
                false,
                &context.env.clock,
                context.life()}),
      outbox_(context, [this](NodeId to, const Message& message) { SendRaftMessage(to, message); }) {}

void Peers::Stop() {
  outbox_.Stop();
  disconnect_.Cancel();
}

void Peers::Flush() {
  outbox_.Flush();
  encoder_.DropCache();
}

void Peers::SendRaftMessage(NodeId to, const Message& message) {
  replication_times_.OnSend(to, message);
  encoder_.SetLogTime(driver_.log_clock().report());
  MessageEncoder::Parts parts = encoder_.EncodeInParts(to, message);
  const bool is_vote_request = std::holds_alternative<VoteRequest>(message);
  if (is_vote_request) AddCandidateEpochs(own_epochs_(), parts.head);
  if (IsSilent(to) || is_vote_request) SendToRecordedAddress(to, parts);
  SendAheadIfBacklogged(to, message, parts.head);
  SendEncoded(to, std::move(parts));
}

// One large entry can fill a slow link for longer than an election timeout, so a copy of each vote and heartbeat
// overtakes it. The heartbeat's copy names no entry, because the follower would refuse one that it has yet to receive.
void Peers::SendAheadIfBacklogged(NodeId to, const Message& message, const std::string& encoded) {
  const auto* append = std::get_if<AppendRequest>(&message);
  const bool is_heartbeat = append != nullptr && append->round != std::exchange(rounds_[to], append->round);
  const bool is_vote = std::holds_alternative<VoteRequest>(message) || std::holds_alternative<VoteResponse>(message);
  const auto there = (is_heartbeat || is_vote) && !muted_ ? addresses_.Find(to) : std::nullopt;
  if (!there || !context_.env.transport.IsBacklogged(*there)) return;
  std::string bytes = is_vote ? encoded : encoder_.Encode(to, Message(append->WithoutLog()));
  context_.env.transport.SendAhead(*there, std::move(bytes));
}

// If the last message came from a copy of a member's directory, this node uses the copy's address for that member. So
// it must also try the address in the node table, or two members could each keep sending to the wrong address.
void Peers::SendToRecordedAddress(NodeId to, MessageEncoder::Parts message) {
  const auto record = addresses_.table().find(to);
  if (record == addresses_.table().end()) return;
  const Endpoint there = EndpointOf(record->second);
  if (addresses_.Find(to) != there && !IsUsedByLiveMember(there)) SendTo(there, std::move(message));
}

void Peers::SendEncoded(NodeId to, MessageEncoder::Parts message) {
  const auto endpoint = addresses_.Find(to);
  if (endpoint && !(IsSilent(to) && IsUsedByLiveMember(*endpoint))) SendTo(*endpoint, std::move(message));
}

bool Peers::IsSilent(NodeId node) const {
  const auto heard = last_heard_.find(node);
  return heard == last_heard_.end() || context_.Now() > heard->second + kSilence;
}

// Returns whether a live member sends from `address`. That member would close a stream that carries a message for
// another node, and so lose its own messages too.
bool Peers::IsUsedByLiveMember(const Endpoint& address) const {
  return std::ranges::any_of(HeardWithin(kSilence), [&](NodeId id) { return addresses_.Find(id) == address; });
}

void Peers::SendTo(const Endpoint& there, MessageEncoder::Parts message) {
  if (muted_) return;
  if (!message.rest) return context_.env.transport.Send(there, std::move(message.head));
  context_.env.transport.SendShared(there, std::move(message.head), std::move(message.rest));
}

void Peers::OnReceived(const Decoded& message, std::size_t bytes) {
  addresses_.Learn(message.from, message.sender);
  received_bytes_[message.from] += bytes;
  last_heard_[message.from] = context_.Now();
  if (message.wall != WallMillis()) driver_.NoteWallClock(message.from, message.wall);
  const auto* raft = std::get_if<Message>(&message.body);
  if (raft == nullptr) return;
  replication_times_.OnReceive(message.from, *raft);
  if (std::holds_alternative<AppendRequest>(*raft) && TermOf(*raft) >= driver_.raft().term()) {
    append_sources_[message.from] = message.sender;
  }
  if (message.log_time.newest != WallMillis()) driver_.NoteLogTime(*raft, message.log_time);
}

void Peers::OnDisconnect(const Endpoint& peer) {
  // Forgetting the peer starts its probes at once, because it may be back with an empty directory before the next
  // heartbeat.
  std::erase_if(last_heard_, [&](const auto& heard) { return addresses_.Find(heard.first) == peer; });
  const std::optional<NodeId> leader = driver_.view().leader;
  if (!leader || append_sources_[*leader] != peer) return;
  // The report is delayed, because the leader's last messages may still be queued on its own connection. Arriving after
  // the report, they would make the leader seem alive.
  disconnect_.Set(context_.Now() + context_.options.raft.heartbeat_interval / 100,
                  [this, node = *leader] { driver_.Feed(Disconnected{node}); });
}

void Peers::OnNodeCommand(const Entry& entry) {
  pb::Command command;
  if (!sm::ParseCommand(*entry.payload, command)) return;
  addresses_.OnApplied(entry.id, command, context_.env.state_store);
  context_.Info(DescribeNodeCommand(command));
}

NodeSet Peers::HeardWithin(Duration span) const {
  NodeSet heard;
  for (const auto& [node, at] : last_heard_) {
    if (context_.Now() <= at + span) heard.push_back(node);
  }
  return heard;
}

NodeSet Peers::UpstreamMembers() const {
  NodeSet members;
  for (const NodeId id : driver_.raft().membership().nodes) {
    const auto endpoint = addresses_.Find(id);
    if (endpoint && context_.env.transport.IsUpstream(*endpoint)) members.push_back(id);
  }
  return members;
}

void Peers::FillStatus(NodeStatus& status) const {
  status.nodes = addresses_.table();
  status.received_bytes = received_bytes_;
  status.upstream_members = UpstreamMembers();
}

}  // namespace metasrv::node
