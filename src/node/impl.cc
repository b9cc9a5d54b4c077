#include "node/impl.h"

#include <algorithm>
#include <utility>

#include "node/describe.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

// The archive's objects are named by the cluster id.
RaftOptions RaftOptionsOf(const NodeOptions& options) {
  RaftOptions raft = options.raft;
  raft.needs_cluster_id = options.keep_for_archive_bytes > 0;
  return raft;
}

constexpr Duration kSilence = Duration::Seconds(1);  // a living peer answers several times as often

// First what only the store holds, then what is in memory.
class FrozenLog final : public io::EntryCursor {
 public:
  FrozenLog(std::unique_ptr<io::EntryCursor> stored, std::vector<Entry> cached)
      : stored_(std::move(stored)), cached_(std::move(cached)) {}

  std::optional<Entry> Next() override {
    if (stored_) {
      if (auto entry = stored_->Next()) return entry;
      stored_.reset();
    }
    return cached_.Next();
  }

 private:
  std::unique_ptr<io::EntryCursor> stored_;
  io::VectorCursor cached_;
};

// What is not in memory is durable, so the store has it. What is in memory may not have reached the store.
std::unique_ptr<io::EntryCursor> FreezeLog(const Log& log, const io::LogStore& store) {
  const LogIndex middle = log.cached_begin();
  auto stored = log.begin() < middle ? store.Scan(log.begin(), middle) : nullptr;
  return std::make_unique<FrozenLog>(std::move(stored), log.Slice(middle, SIZE_MAX, SIZE_MAX));
}

}  // namespace

Node::Impl::Impl(NodeOptions options, const Environment& environment, Findings findings)
    : context_{std::move(options), environment, {}},
      machine_(environment.state_store),
      addresses_(std::move(findings.addresses)),
      encoder_({context_.id(), context_.options.raft_advertise, findings.disk.recovered.incarnation, {}}),
      outbox_(context_,
              [this](NodeId to, const Message& message) {
                replication_times_.OnSend(to, message);
                MessageEncoder::Parts parts = encoder_.EncodeInParts(to, message);
                if (!IsHeard(to) || std::holds_alternative<VoteRequest>(message)) SendWhereRecorded(to, parts);
                Send(to, std::move(parts));
              }),
      driver_(context_,
              Raft(RaftOptionsOf(context_.options), std::move(findings.disk.recovered), context_.Now(),
                   Prng(environment.random_seed).Fork("raft")),
              machine_, *this, findings.stored, findings.disk.log_time),
      space_(
          context_, driver_, [this](std::function<void()> then) { hand_over_.MakeWay(std::move(then)); },
          [this](std::uint64_t free_bytes) {
            if (MayCompact()) compaction_.OnFreeSpace(free_bytes);
          }),
      proposals_(context_, driver_),
      members_(context_, driver_, addresses_,
               [this](pb::Command command, OutcomeDone done) {
                 pb::ForwardRequest request;
                 *request.mutable_write() = std::move(command);
                 forwarder_.Route(std::move(request), Forwarder::Reach::kHere, std::move(done));
               }),
      forwarder_(context_, driver_, proposals_, addresses_, space_,
                 [this](pb::ForwardRequest request, OutcomeDone done) {
                   members_.Serve(std::move(request), std::move(done));
                 }),
      reads_(context_, driver_),
      watchers_(context_, driver_),
      sender_(
          context_, driver_, machine_, encoder_,
          [this](NodeId to, MessageEncoder::Parts message) { Send(to, std::move(message)); },
          [this] { scrubber_.RunNow(); }),
      receiver_(
          context_, driver_, machine_,
          [this](NodeId to, pb::SnapshotAck ack) { SendBytes(to, encoder_.Encode(to, std::move(ack))); },
          [this](const SnapshotMeta& meta) { OnInstalled(meta); }, [this] { return space_.critical(); }),
      compaction_(context_, driver_, machine_, sender_),
      quarantine_(context_, driver_, machine_,
                  [this](NodeId leader) {
                    pb::SnapshotRequest request;
                    request.set_term(driver_.view().term.value());
                    SendBytes(leader, encoder_.Encode(leader, request));
                  }),
      audit_(
          context_, driver_, machine_,
          [this](NodeId to, const pb::CheckpointReport& report) { SendBytes(to, encoder_.Encode(to, report)); },
          [this](const std::string& reason) { OnWrongState(reason); }),
      scrubber_(context_, [this](const std::string& reason) { OnWrongState(reason); }),
      hand_over_(context_, driver_, [this] { return forwarder_.pending(); }),
      disk_watch_(context_,
                  {[this](DiskLevel level) { driver_.Feed(DiskHealth{level}); }, [this] { hand_over_.AvoidLeading(); },
                   [this](const std::string& reason) {
                     driver_.Fail({ExitReason::kDiskStalled, reason});
                   }}),
      identity_(context_, driver_),
      startup_({context_, driver_, machine_, addresses_, forwarder_, reads_, members_, identity_, last_heard_,
                receiver_, encoder_},
               std::move(findings.directory)),
      operator_calls_(context_, driver_, addresses_, [this](const pb::OrderRequest& order) { return CarryOut(order); }),
      first_writes_(std::move(findings.first_writes)) {
  if (!findings.disk.note.empty()) context_.Warn(findings.disk.note);
}

void Node::Impl::Start() {
  const RaftStatus raft = driver_.raft().status();
  const std::uint64_t begin = raft.purged ? raft.purged->index.value() + 1 : 0;
  const std::uint64_t end = raft.last ? raft.last->index.value() + 1 : 0;
  context_.Emit({TraceKind::kStarted, begin, end, {}});
  if (context_.options.single && raft.last) {
    context_.Info("Already initialized: " + DescribeMetrics(raft, machine_.last_applied()));
  }
  ListenToPeers();
  driver_.Start(std::move(first_writes_), [this] { startup_.Start(); });
  if (stopped_) return;
  Bar(quarantine_.active());
  quarantine_.Start();
  audit_.Start();
  scrubber_.Start();
  space_.Start();
  driver_.Feed(Tick{});  // applies what the disk knows to be committed
}

// Everything that waits is answered while the parts still exist; what others report later finds nobody.
void Node::Impl::Stop(const Exit& exit) {
  if (stopped_) return;
  stopped_ = true;
  const bool forced = exit.reason != ExitReason::kStopped;
  exit_ = forced ? exit : Exit{ExitReason::kStopped, "this node is stopping"};
  driver_.Stop();
  space_.Stop();
  context_.Emit({TraceKind::kStopped, forced ? 1U : 0U, 0, exit.text});
  outbox_.Stop();
  sender_.Stop();
  receiver_.Stop();
  quarantine_.Stop();
  audit_.Stop();
  scrubber_.Stop();
  members_.Stop();
  forwarder_.Stop();
  proposals_.Stop();
  reads_.Stop();
  watchers_.Stop();
  startup_.Stop(exit_);
  disconnect_.Cancel();
  disk_watch_.Stop();
  hand_over_.Stop();
  context_.lifetime.End();
}

void Node::Impl::OnFatal(const Exit& exit) {
  Stop(exit);
  if (context_.env.on_fatal) context_.env.on_fatal(exit);
}

// --- clients

void Node::Impl::Write(pb::Command command, Forwarder::Reach reach, std::function<void(Outcome)> done) {
  pb::ForwardRequest request;
  request.set_hops(1);
  *request.mutable_write() = std::move(command);
  forwarder_.Route(std::move(request), reach, std::move(done));
}

void Node::Impl::Forward(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done) {
  forwarder_.Route(std::move(request), Forwarder::Reach::kAnywhere,
                   [done = std::move(done)](Outcome outcome) { done(std::move(outcome.reply)); });
}

void Node::Impl::JoinAndRegister(std::function<void(const std::string&)> progress,
                                 std::function<void(std::expected<void, Exit>)> done) {
  if (stopped_) return done(std::unexpected(exit_));
  const std::optional<std::string> shortage = space_.Shortage();
  if (space_.BlocksService()) return done(std::unexpected(Exit{ExitReason::kNoSpace, *shortage}));
  if (shortage) progress("Warning: " + *shortage);
  startup_.Run(std::move(progress), [this, done = std::move(done)](std::expected<void, Exit> result) {
    if (!result && space_.critical()) result.error().text += "; " + *space_.Shortage();
    done(std::move(result));
  });
}

void Node::Impl::PrepareStop(std::function<void()> done) {
  if (stopped_) return done();
  hand_over_.Leave(std::move(done));
}

void Node::Impl::ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done) {
  const lifecycle::Wait& wait = startup_.lifecycle().wait();
  if (std::holds_alternative<lifecycle::Moved>(startup_.lifecycle().state())) {
    return done(std::unexpected("this node is not a voter yet: " + Describe(wait, context_.options)));
  }
  members_.ForceSingleVoter(std::move(done));
}

void Node::Impl::TriggerSnapshot() {
  if (MayCompact()) compaction_.Trigger();
}

bool Node::Impl::MayCompact() const { return !stopped_ && !receiver_.installing() && !quarantine_.active(); }

std::expected<void, std::string> Node::Impl::CarryOut(const pb::OrderRequest& order) {
  if (order.take_snapshot()) {
    TriggerSnapshot();
    return {};
  }
  const std::string next = std::to_string(order.hand_over_to());
  switch (TransferLeadership(NodeId(order.hand_over_to())).status) {
    case TransferStatus::kStarted: return {};
    case TransferStatus::kNotLeader: return std::unexpected("this node does not lead any more; try again");
    case TransferStatus::kNotVoter: return std::unexpected("node " + next + " can not lead: it is not a voter");
    case TransferStatus::kInProgress: break;
  }
  return std::unexpected("leadership is being handed over already");
}

// --- the driver

void Node::Impl::OnTrace(const TraceEvent& event) {
  // A directory that asks for its place is expected not to count.
  const bool is_expected = startup_.lifecycle().wait().reason != lifecycle::Wait::Reason::kNone;
  if (event.kind != TraceKind::kDiskRefused || !is_expected) identity_.OnTrace(event);
}

void Node::Impl::OnApplied(const Entry& entry, sm::Applied& applied) {
  if (applied.reply.has_node()) OnNodeCommand(entry);
  if (applied.unreadable) {
    context_.Warn("log entry " + ToString(entry.id) + " holds a command that can not be read, of " +
                  std::to_string(entry.payload->size()) +
                  " bytes; every node skips it, and a backup shows it as a blank entry");
  }
  compaction_.OnApplied(entry, applied);
  if (change_hook_) change_hook_(applied);
  proposals_.OnApplied(applied);
  watchers_.OnApplied(applied);
}

void Node::Impl::OnNodeCommand(const Entry& entry) {
  pb::Command command;
  if (!sm::ParseCommand(*entry.payload, command)) return;
  addresses_.OnApplied(entry.id.index, command, context_.env.state_store);
  context_.Info(DescribeNodeCommand(command));
}

void Node::Impl::OnBatchApplied() {
  const std::uint64_t interval = context_.options.checkpoint_interval;
  if (interval > 0 && driver_.applied_end().value() % interval == 0 && !quarantine_.active()) audit_.OnCheckpoint();
}

void Node::Impl::OnWrongState(const std::string& reason) {
  if (stopped_ || receiver_.installing() || quarantine_.active()) return;
  Bar(true);
  audit_.Forget();
  quarantine_.Enter(reason);
}

void Node::Impl::OnInstalled(const SnapshotMeta& meta) {
  driver_.NoteInstalled(*meta.last);
  addresses_.Reload(context_.env.state_store);
  sender_.Forget();
  compaction_.OnInstalled(meta);
  if (install_hook_) install_hook_(*meta.last);
  proposals_.OnInstalled(*meta.last);
  watchers_.EndAll(WatchEnd::kStateReplaced);
  audit_.Forget();
  scrubber_.Forget();
  quarantine_.Leave();
  Bar(false);
}

void Node::Impl::Bar(bool barred) {
  reads_.SetBarred(barred);
  watchers_.SetBarred(barred);
}

void Node::Impl::OnQuiet() {
  startup_.OnQuiet();
  if (const RaftView& view = driver_.view(); std::exchange(view_, view) != view) {
    proposals_.OnView(view);
    forwarder_.OnView(view);
    reads_.OnView(view);
    startup_.Post(lifecycle::Tick{});
  }
  forwarder_.OnQuiet();
  reads_.OnQuiet();
  watchers_.OnQuiet();
  hand_over_.OnQuiet();
  if (!driver_.drained()) return;  // more is coming, perhaps for the same peers
  outbox_.Flush();
  encoder_.DropCache();
}

// --- the transport

void Node::Impl::ListenToPeers() {
  context_.env.transport.SetDisconnectHandler(
      context_.lifetime.Guard([this](const Endpoint& peer) { OnDisconnect(peer); }));
  context_.env.transport.Start(
      context_.lifetime.Guard([this](std::string_view bytes) { OnMessage(bytes); }),
      [this, alive = context_.lifetime.Watch()](const std::string& bytes, io::Transport::Responder respond) {
        if (!alive.expired()) return OnCall(bytes, std::move(respond));
        respond(Stopped().reply.SerializeAsString());
      });
}

void Node::Impl::OnMessage(std::string_view bytes) {
  std::optional<Decoded> message = Decode(bytes);
  if (!message) return context_.Warn("a malformed message was dropped");
  if (!Admit(*message)) return;
  if (auto displaced = identity_.WhyDisplaced(*message, addresses_.Find(message->from))) {
    context_.env.transport.Send(message->sender, encoder_.Encode(message->from, std::move(*displaced)));
    // The leader knows best; anybody else may lag behind, and then the sender's address is the newer one.
    if (driver_.leads()) return;
  }
  addresses_.Learn(message->from, message->sender);
  received_bytes_[message->from] += bytes.size();
  last_heard_[message->from] = context_.Now();
  auto* raft = std::get_if<Message>(&message->body);
  if (raft == nullptr) return OnSnapshotBody(*message);
  replication_times_.OnReceive(message->from, *raft);
  driver_.Feed(Received{message->from, std::move(*raft), message->incarnation});
}

bool Node::Impl::Admit(const Decoded& message) {
  using Verdict = IdentityGuard::Verdict;
  const Verdict verdict = identity_.Check(message, startup_.lifecycle());
  if (verdict == Verdict::kAdmitted && !startup_.lifecycle().IsDeaf()) return true;
  if (verdict != Verdict::kAdmitted) context_.env.transport.RejectSender();
  if (verdict != Verdict::kMisrouted && !message.forked) startup_.Post(lifecycle::Contacted{message.sender});
  return false;
}

void Node::Impl::OnDisconnect(const Endpoint& peer) {
  // Surveys begin at once: the process may be back with an empty directory before the next heartbeat.
  std::erase_if(last_heard_, [&](const auto& heard) { return addresses_.Find(heard.first) == peer; });
  const std::optional<NodeId> leader = driver_.view().leader;
  if (!leader || addresses_.Find(*leader) != peer) return;
  // The leader's last messages may still wait on its own connection, and would pass for a sign of life after the hint.
  disconnect_.Set(context_.Now() + context_.options.raft.heartbeat_interval / 100,
                  [this, node = *leader] { driver_.Feed(Disconnected{node}); });
}

void Node::Impl::OnSnapshotBody(Decoded& message) {
  if (auto* chunk = std::get_if<pb::SnapshotChunk>(&message.body)) {
    receiver_.OnChunk(message.from, std::move(*chunk));
  } else if (const auto* offer = std::get_if<pb::SnapshotOffer>(&message.body)) {
    receiver_.OnOffer(message.from, *offer);
  } else if (const auto* ack = std::get_if<pb::SnapshotAck>(&message.body)) {
    sender_.OnAck(message.from, message.incarnation, *ack);
  } else if (const auto* report = std::get_if<pb::CheckpointReport>(&message.body)) {
    if (!stopped_ && !quarantine_.active()) audit_.OnReport(message.from, *report);
  } else if (const auto* displaced = std::get_if<pb::Displaced>(&message.body)) {
    const Endpoint there{displaced->host(), static_cast<std::uint16_t>(displaced->port())};
    if (identity_.IsDisplaced(*displaced)) startup_.Post(lifecycle::Displaced{there});
  } else {
    driver_.Feed(SnapshotWanted{message.from});
  }
}

void Node::Impl::OnCall(const std::string& bytes, io::Transport::Responder respond) {
  pb::ForwardRequest request;
  if (!sm::ParseCommand(bytes, request)) {
    context_.Warn("a malformed request was refused");
    return respond(Failed(pb::FORWARD_REFUSED, "malformed request").reply.SerializeAsString());
  }
  if (request.has_identify()) return respond(startup_.Answer(request.identify()).SerializeAsString());
  // A stale address or name may lead to a copy of the node that was meant, or to its successor in another cluster.
  const ClusterId sender(request.cluster_id());
  const bool is_foreign = sender != ClusterId() && !startup_.lifecycle().Admits(sender, false, driver_.raft());
  if (const auto reply = is_foreign ? std::nullopt : operator_calls_.Answer(request))
    return respond(reply->SerializeAsString());
  if (is_foreign || startup_.lifecycle().IsDeaf()) {
    return respond(
        Failed(pb::FORWARD_NO_LEADER, "the node that was asked is not in this cluster").reply.SerializeAsString());
  }
  forwarder_.Route(
      std::move(request), Forwarder::Reach::kAnywhere,
      [respond = std::move(respond)](const Outcome& outcome) mutable { respond(outcome.reply.SerializeAsString()); });
}

bool Node::Impl::IsHeard(NodeId node) const {
  const auto heard = last_heard_.find(node);
  return heard != last_heard_.end() && context_.Now() <= heard->second + kSilence;
}

// A copy of a member's directory may have spoken last, and be what this node takes for the member. Nobody may be left
// at its address, or two members each look for the other in the wrong place.
void Node::Impl::SendWhereRecorded(NodeId to, MessageEncoder::Parts message) {
  const auto record = addresses_.table().find(to);
  if (record == addresses_.table().end()) return;
  const Endpoint there = EndpointOf(record->second);
  if (addresses_.Find(to) != there) SendTo(there, std::move(message));
}

void Node::Impl::Send(NodeId to, MessageEncoder::Parts message) {
  if (const auto endpoint = addresses_.Find(to)) SendTo(*endpoint, std::move(message));
}

void Node::Impl::SendTo(const Endpoint& there, MessageEncoder::Parts message) {
  // Receivers take the sender's address for that of its node.
  if (startup_.lifecycle().IsDeaf()) return;
  if (!message.rest) return context_.env.transport.Send(there, std::move(message.head));
  context_.env.transport.SendShared(there, std::move(message.head), std::move(message.rest));
}

// --- what others may see

NodeStatus Node::Impl::status() const {
  NodeStatus status;
  status.received_bytes = received_bytes_;
  status.raft = driver_.raft().status();
  status.last_applied = machine_.last_applied();
  status.committed = driver_.stored().committed;
  status.snapshot = compaction_.durable();
  status.snapshot_rows = compaction_.durable_rows();
  status.flushing = compaction_.flushing();
  status.flushed_rows = compaction_.flushed_rows();
  status.last_seq = machine_.last_seq().value();
  status.log_time = machine_.log_time();
  if (auto applied = FromStored(machine_.last_applied(), machine_.last_membership())) {
    status.applied_membership = std::move(applied->membership);
    status.applied_membership_id = applied->membership_id;
  }
  status.nodes = addresses_.table();
  status.log = context_.env.log_store.Stats();
  const Log& log = driver_.raft().log();
  status.log_cached_items = log.end().value() - log.cached_begin().value();
  status.log_cached_bytes = log.cached_bytes();
  status.proposals_pending = forwarder_.pending();
  status.proposals_failed = forwarder_.failed();
  status.leader_changes = driver_.leader_changes();
  status.watches = watchers_.figures();
  status.transfers = sender_.figures();
  status.transfers.received_bytes = receiver_.received_bytes();
  status.state_hash = machine_.state_hash();
  status.quarantined = quarantine_.active();
  status.state_disputes = audit_.disputes();
  status.upstream_members = UpstreamMembers();
  status.disk = disk_watch_.level();
  status.free_bytes = space_.free_bytes();
  status.shortage = space_.Shortage().value_or("");
  status.cluster = cluster();
  status.waiting = Describe(startup_.lifecycle().wait(), context_.options);
  status.awaits_confirmation = startup_.lifecycle().wait().is_confirmable();
  status.rival = identity_.Rival();
  status.sending_to = sender_.peer();
  status.installing = receiver_.installing();
  status.stopped = stopped_;
  return status;
}

NodeSet Node::Impl::UpstreamMembers() const {
  return addresses_.UpstreamMembers(driver_.raft().membership(), context_.env.transport);
}

ExportSource Node::Impl::Export() const {
  const StoredFacts& stored = driver_.stored();
  return {context_.id(),
          stored.hard_state,
          stored.committed,
          stored.purged,
          FreezeLog(driver_.raft().log(), context_.env.log_store),
          LocalState()};
}

}  // namespace metasrv::node
