#include "node/node.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/background_budget.h"
#include "node/control/operator_calls.h"
#include "node/describe.h"
#include "node/driver/raft_driver.h"
#include "node/fitness/fitness_monitor.h"
#include "node/integrity/history_check.h"
#include "node/integrity/integrity.h"
#include "node/peers/peers.h"
#include "node/requests/requests.h"
#include "node/snapshot/snapshots.h"
#include "node/startup/startup.h"
#include "node/watch/watchers.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

// What Create found on the disk.
struct Findings {
  NodeId id;  // the stored one wins over the configured one
  Addresses addresses;
  RecoveredDisk disk;
  StoredFacts stored;
  std::vector<io::LogBatch> first_writes;
  lifecycle::Directory directory;
  bool is_first_start = false;
  sm::Epochs epochs;
};

// The identity under which the directory runs here. Adds it to `findings.first_writes` unless it is stored already.
void OpenDirectory(const io::LogContents& contents, bool is_empty, const Endpoint& here, Prng random,
                   Findings& findings) {
  Recovered& recovered = findings.disk.recovered;
  const Membership& membership =
      recovered.memberships.empty() ? recovered.state.membership : *recovered.memberships.back().membership;
  std::map<NodeId, Endpoint> addresses;
  for (const NodeId node : With(membership.nodes, findings.id)) {
    if (const auto address = findings.addresses.Find(node)) addresses[node] = *address;
  }
  const bool has_entries = recovered.log.last().has_value();
  const auto [directory, must_store] = lifecycle::OpenDirectory(
      {findings.id, contents.incarnation, contents.record, is_empty, has_entries, membership, std::move(addresses)},
      here, random);
  findings.directory = directory;
  findings.is_first_start = !contents.incarnation;
  recovered.incarnation = directory.id;
  if (!must_store) return;
  io::LogBatch& batch = findings.first_writes.emplace_back();
  batch.node_id = findings.id;
  batch.incarnation = directory.id;
  batch.record = directory.record;
}

std::expected<Findings, io::Error> Inspect(const NodeOptions& options, const Environment& environment) {
  auto meta = ReadStateMeta(environment.state_store);
  if (!meta) return std::unexpected(std::move(meta.error()));
  Findings findings;
  findings.addresses.Reload(environment.state_store);
  findings.epochs = sm::Epochs::Load(environment.state_store);
  StoredLog log(*meta, options.raft.log_cache, [&findings](const Entry& entry) {
    findings.addresses.Foresee(entry);
    Append(entry, findings.epochs);
  });
  auto contents = environment.log_store.Visit([&log](Entry entry) { log.Add(std::move(entry)); });
  if (!contents) return std::unexpected(contents.error());
  findings.stored = {contents->hard_state, contents->committed, contents->purged, std::nullopt};
  const bool empty = !contents->hard_state && !contents->purged && log.empty() && !meta->last;
  // A start that failed may have left an id. Nothing was promised under it, so it does not bind.
  findings.id = empty ? options.raft.id : contents->node_id.value_or(options.raft.id);
  if (sm::WriteBatch former = log.import_point().FormerMembers(environment.state_store); !former.changes.empty()) {
    if (!environment.state_store.Write(std::move(former))) {
      return std::unexpected(io::Error{io::ErrorKind::kIo, "state store: a write failed"});
    }
    findings.addresses.ReloadTable(environment.state_store);
  }
  auto disk = Recover(*contents, std::move(log), std::move(*meta));
  if (!disk) return std::unexpected(std::move(disk.error()));
  findings.disk = std::move(*disk);
  findings.disk.recovered.is_converted = options.is_converted;
  findings.disk.recovered.is_quarantined = sm::ReadQuarantine(environment.state_store).has_value();
  OpenDirectory(*contents, empty, options.raft_advertise, Prng(environment.random_seed).Fork("disk"), findings);
  findings.stored.reset_later = findings.disk.reset_later;
  if (findings.disk.repair) {
    findings.epochs = sm::Epochs::Load(environment.state_store);
    findings.stored.purged = findings.disk.repair->reset_to;
    findings.first_writes.push_back(*findings.disk.repair);
  }
  return findings;
}

// Counts as load on the disk for as long as its reader keeps it.
std::shared_ptr<const sm::Snapshot> AsBulkWork(const std::shared_ptr<const sm::Snapshot>& state,
                                               const Context& context) {
  auto owners = std::pair(state, context.budget->bulk_token());
  return {std::make_shared<decltype(owners)>(std::move(owners)), state.get()};
}

}  // namespace

// Holds the owner of each folder, and passes the events of the driver and of the transport to the owners that they
// concern. Each owner borrows only owners that are declared before it.
class Node::Impl final : public DriverListener {
 public:
  Impl(const NodeOptions& options, const Environment& environment, Findings found)
      : context{options, environment, {}, std::make_shared<BackgroundBudget>(options.busy_write_gap)},
        driver(context, *this, std::move(found.disk), found.stored, std::move(found.first_writes)),
        peers(context, driver, std::move(found.addresses)),
        health(
            context, driver, [this] { return requests.forwarder().pending(); },
            [this](std::uint64_t free_bytes) { snapshots.OnFreeSpace(free_bytes); }),
        requests(
            context, driver, peers.addresses(), health.space(), [this] { return CanCatchUp(); },
            [this] { return health.IsApplyStalled(); }),
        watchers(context, driver, requests.reads()),
        integrity(context, driver, peers, requests.reads(), watchers),
        history(context, driver, peers, requests.reads(), std::move(found.epochs),
                [this](Decoded message) { Deliver(std::move(message)); }),
        snapshots(context, driver, peers, health.space(), integrity),
        startup(context, driver, peers, requests, health.space(), snapshots, history, std::move(found.directory),
                found.is_first_start),
        operator_calls(context, driver, peers.addresses(), health.transfer(), snapshots) {
    requests.members().SetExamine(std::bind_front(&HistoryCheck::Examine, &history));
  }

  void Start();
  // Requires: the driver has just stopped.
  void StopOwners(const Exit& exit);
  // The one gate of everything that takes rows from the state without a confirmed read.
  [[nodiscard]] std::optional<StateDefect> FindStateDefect() const;

  Context context;
  RaftDriver driver;
  Peers peers;
  FitnessMonitor health;
  Requests requests;
  Watchers watchers;
  Integrity integrity;
  HistoryCheck history;
  Snapshots snapshots;
  Startup startup;
  OperatorCalls operator_calls;
  ChangeHook change_hook;
  InstallHook install_hook;

 private:
  void OnTrace(const TraceEvent& event) override { startup.OnTrace(event); }
  void OnProposed(const Proposed& proposed) override { requests.proposals().OnProposed(proposed); }
  void OnSend(NodeId to, const Message& message) override { peers.Enqueue(to, message); }
  [[nodiscard]] bool IsAwaited(const LogId& entry) override { return requests.proposals().IsAwaited(entry); }
  void OnApplied(const Entry& entry, sm::Applied& applied) override;
  void OnBatchApplied() override {
    integrity.OnBatchApplied();
    requests.reads().ServeApplied();
  }
  void OnReadReady(const ReadReady& read) override { requests.reads().OnReadReady(read); }
  void OnMembershipDone(const MembershipDone& done) override { requests.members().OnMembershipDone(done); }
  void OnTransferDone(const TransferDone& done) override { health.transfer().OnTransferDone(done); }
  void OnLogWrite(std::span<const Entry> appended) override {
    health.disk().OnIssued();
    history.OnAppended(appended);
    for (const Entry& entry : appended) peers.addresses().OnAppended(entry);
  }
  void OnLogWritten() override { health.disk().OnDone(); }
  [[nodiscard]] SpaceLevel CheckSpace() override { return health.space().Check(); }
  void OnCancelSnapshot(NodeId to) override { snapshots.sender().Cancel(to); }
  void OnSendSnapshot(const SendSnapshot& send) override { snapshots.sender().Start(send); }
  void OnInstallSnapshot(const SnapshotMeta& meta) override { snapshots.receiver().Install(meta); }
  void OnContradicted(const LogId& entry) override { history.OnContradicted(entry); }
  void OnInstalled(const SnapshotMeta& meta) override;
  void OnView(const RaftView& view) override;
  void OnQuiet() override;
  void OnFatal(const Exit& exit) override;

  [[nodiscard]] bool CanCatchUp() { return !health.space().critical() && !snapshots.receiver().IsRefilling(); }
  void ListenToPeers();
  void OnMessage(std::string_view bytes);
  void Deliver(Decoded message);
  void OnCall(const std::string& bytes, io::Transport::Responder respond);
};

void Node::Impl::Start() {
  const RaftStatus raft = driver.raft().status();
  const std::uint64_t begin = raft.purged ? raft.purged->index.value() + 1 : 0;
  const std::uint64_t end = raft.last ? raft.last->index.value() + 1 : 0;
  context.Emit({TraceKind::kStarted, begin, end, {}});
  if (context.options.single && raft.last) {
    context.Info("Already initialized: " + DescribeMetrics(raft, driver.machine().last_applied()));
  }
  ListenToPeers();
  driver.Start([this] { startup.Start(); });
  if (driver.stopped()) return;
  startup.Abstain();
  integrity.Start();
  health.space().Start();
  driver.Feed(Tick{});  // applies what the disk knows to be committed
}

// Every request is answered while the owners still exist. Later completions are dropped.
void Node::Impl::StopOwners(const Exit& exit) {
  context.Emit({TraceKind::kStopped, exit.reason != ExitReason::kStopped ? 1U : 0U, 0, exit.text});
  peers.Stop();
  snapshots.Stop();
  integrity.Stop();
  requests.Stop();
  watchers.Stop();
  startup.Stop(exit);
  health.Stop();
  context.lifetime.End();
}

// Reads and watches need no other check: the quarantine bars them, and a confirmed read waits until the state is
// complete. Only a leader sends snapshots, and it has no defect.
std::optional<StateDefect> Node::Impl::FindStateDefect() const {
  if (integrity.quarantined()) return StateDefect::kCorrupt;
  if (startup.lifecycle().state() == lifecycle::StateName::kDiverged) return StateDefect::kDiverged;
  if (startup.is_filling()) return StateDefect::kNotFilled;
  return std::nullopt;
}

// --- events of the driver

void Node::Impl::OnFatal(const Exit& exit) {
  StopOwners(exit);
  if (context.env.on_fatal) context.env.on_fatal(exit);
}

void Node::Impl::OnApplied(const Entry& entry, sm::Applied& applied) {
  context.budget->CountWrite();
  if (applied.reply.has_node()) peers.OnNodeCommand(entry);
  if (applied.reply.has_node() || entry.kind == EntryKind::kMembership || applied.changes_epochs)
    startup.OnOutlineChanged();
  if (entry.kind == EntryKind::kMembership) health.event_logger().OnMembership(entry);
  snapshots.compaction().OnApplied(entry, applied);
  if (change_hook) change_hook(applied);
  requests.proposals().OnApplied(applied);
  watchers.cursors().OnApplied(applied);
}

void Node::Impl::OnInstalled(const SnapshotMeta& meta) {
  peers.addresses().Reload(context.env.state_store);
  history.OnInstalled(*meta.last);
  startup.OnInstalled();
  snapshots.OnInstalled(meta);
  if (install_hook) install_hook(*meta.last);
  requests.proposals().OnInstalled(*meta.last);
  watchers.cursors().EndAll(WatchEnd::kStateReplaced);
  integrity.OnInstalled();
}

void Node::Impl::OnView(const RaftView& view) {
  health.event_logger().OnView(view);
  requests.OnView(view);
  startup.OnView();
}

void Node::Impl::OnQuiet() {
  startup.OnQuiet();
  requests.OnQuiet();
  health.transfer().OnQuiet();
  if (driver.drained()) peers.Flush();  // otherwise more is coming, perhaps for the same peers
}

// --- events of the transport

void Node::Impl::ListenToPeers() {
  context.env.transport.SetDisconnectHandler(context.lifetime.Guard([this](const Endpoint& peer) {
    if (const auto leader = driver.view().leader; leader && peers.addresses().Find(*leader) == peer)
      health.event_logger().OnLeaderDisconnected();
    peers.OnDisconnect(peer);
  }));
  context.env.transport.Start(
      context.lifetime.Guard([this](std::string_view bytes) { OnMessage(bytes); }),
      [this, alive = context.lifetime.Watch()](const std::string& bytes, io::Transport::Responder respond) {
        if (!alive.expired()) return OnCall(bytes, std::move(respond));
        respond(Stopped().reply.SerializeAsString());
      });
}

void Node::Impl::OnMessage(std::string_view bytes) {
  std::optional<Decoded> message = Decode(bytes);
  if (!message) return context.Warn("a malformed message was dropped");
  if (!startup.Admit(*message)) return;
  peers.OnReceived(*message, bytes.size());
  const auto* raft = std::get_if<Message>(&message->body);
  if (raft != nullptr && !startup.lifecycle().AcceptsMessage(*raft)) return;
  history.OnMessage(*std::move(message));
}

void Node::Impl::Deliver(Decoded message) {
  const NodeId from = message.from;
  if (auto* raft = std::get_if<Message>(&message.body)) {
    if (const auto* order = std::get_if<TimeoutNow>(raft)) health.transfer().OnTimeoutNow(*order);
    health.event_logger().OnMessage(from, *raft);
    driver.Feed(Received{from, std::move(*raft), message.incarnation});
  } else if (auto* chunk = std::get_if<pb::SnapshotChunk>(&message.body)) {
    snapshots.receiver().OnChunk(from, std::move(*chunk));
  } else if (const auto* offer = std::get_if<pb::SnapshotOffer>(&message.body)) {
    snapshots.receiver().OnOffer(from, message.life, *offer);
  } else if (const auto* ack = std::get_if<pb::SnapshotAck>(&message.body)) {
    snapshots.sender().OnAck(from, message.incarnation, *ack);
  } else if (const auto* report = std::get_if<pb::CheckpointReport>(&message.body)) {
    integrity.OnReport(from, *report);
  } else if (const auto* displaced = std::get_if<pb::Displaced>(&message.body)) {
    startup.OnDisplaced(*displaced);
  } else {
    driver.Feed(SnapshotWanted{from});
  }
}

void Node::Impl::OnCall(const std::string& bytes, io::Transport::Responder respond) {
  pb::ForwardRequest request;
  if (!sm::ParseCommand(bytes, request)) {
    context.Warn("a malformed request was refused");
    return respond(Failed(pb::FORWARD_REFUSED, "malformed request").reply.SerializeAsString());
  }
  if (request.has_identify()) return respond(startup.Answer(request.identify()).SerializeAsString());
  // A stale address or name may lead to a node of another cluster. Any node may ask for a report, which changes
  // nothing, and the leader compares the cluster id inside a join request.
  const bool is_own = startup.lifecycle().classifier(driver.raft()).cluster() == ClusterId(request.cluster_id());
  if (request.has_report() || (request.has_control() && is_own)) {
    return operator_calls.Answer(request, [respond = std::move(respond)](const pb::ForwardReply& reply) mutable {
      respond(reply.SerializeAsString());
    });
  }
  if (!(is_own || request.has_join()) || startup.lifecycle().IgnoresRaftMessages(driver.raft())) {
    return respond(
        Failed(pb::FORWARD_NO_LEADER, "the node that was asked is not in this cluster").reply.SerializeAsString());
  }
  requests.forwarder().Route(
      std::move(request), Forwarder::Reach::kAnywhere,
      [respond = std::move(respond)](const Outcome& outcome) mutable { respond(outcome.reply.SerializeAsString()); });
}

// --- the interface

std::expected<std::unique_ptr<Node>, io::Error> Node::Create(const NodeOptions& options,
                                                             const Environment& environment) {
  auto findings = Inspect(options, environment);
  if (!findings) return std::unexpected(std::move(findings.error()));
  NodeOptions effective = options;
  effective.raft.id = findings->id;
  effective.raft.cluster = findings->directory.record.bound;
  if (effective.raft.id != options.raft.id) {
    environment.trace.Emit(effective.raft.id, {TraceKind::kWarning, 0, 0,
                                               "the configured id " + std::to_string(options.raft.id.value()) +
                                                   " is ignored: the data directory belongs to node " +
                                                   std::to_string(effective.raft.id.value())});
  }
  if (const std::string& note = findings->disk.note; !note.empty()) {
    environment.trace.Emit(effective.raft.id, {TraceKind::kWarning, 0, 0, note});
  }
  return std::unique_ptr<Node>(new Node(std::make_unique<Impl>(effective, environment, std::move(*findings))));
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() { Stop(); }

void Node::Start() { impl_->Start(); }

void Node::Stop() {
  if (impl_->driver.stopped()) return;
  impl_->driver.Stop();
  impl_->StopOwners({ExitReason::kStopped, "stopped"});
}

void Node::GiveUpWrites() { impl_->requests.GiveUpWrites(); }

void Node::Write(pb::Command command, std::function<void(Outcome&&)> done) {
  impl_->requests.forwarder().Write(std::move(command), Forwarder::Reach::kAnywhere, std::move(done));
}

void Node::WriteHere(pb::Command command, std::function<void(Outcome&&)> done) {
  impl_->requests.forwarder().Write(std::move(command), Forwarder::Reach::kHere, std::move(done));
}

void Node::RaiseSeq(Seq used, std::function<void(Outcome&&)> done) {
  impl_->requests.proposals().RaiseSeq(used, std::move(done));
}

void Node::Read(std::move_only_function<void(ReadResult&&)> done) {
  impl_->requests.reads().Add(Reads::View::kFull, std::move(done));
}

void Node::ReadEarly(std::move_only_function<void(ReadResult&&)> done) {
  impl_->requests.reads().Add(Reads::View::kEarly, std::move(done));
}

void Node::AwaitFullView(const ReadResult& early, Redirect redirect, std::move_only_function<void(ReadResult&&)> done) {
  impl_->requests.reads().Await(early, redirect, std::move(done));
}

void Node::Forward(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done) {
  if (request.has_control()) return impl_->operator_calls.Route(std::move(request), std::move(done));
  impl_->requests.forwarder().Route(std::move(request), Forwarder::Reach::kAnywhere,
                                    [done = std::move(done)](Outcome outcome) { done(std::move(outcome.reply)); });
}

NodeStatus Node::status() const {
  NodeStatus status;
  impl_->driver.FillStatus(status);
  impl_->peers.FillStatus(status);
  impl_->health.FillStatus(status);
  impl_->requests.FillStatus(status);
  status.watches = impl_->watchers.cursors().figures();
  impl_->integrity.FillStatus(status);
  impl_->snapshots.FillStatus(status);
  impl_->startup.FillStatus(status);
  impl_->operator_calls.FillStatus(status);
  status.state_defect = impl_->FindStateDefect();
  return status;
}

NodeSet Node::UpstreamMembers() const { return impl_->peers.UpstreamMembers(); }
bool Node::stopped() const { return impl_->driver.stopped(); }

std::optional<NodeId> Node::leader() const { return impl_->driver.view().leader; }
const std::map<NodeId, meta::Node>& Node::nodes() const { return impl_->peers.addresses().table(); }
std::expected<ExportSource, StateDefect> Node::Export(ExportedLog wanted) const {
  if (const auto defect = impl_->FindStateDefect()) return std::unexpected(*defect);
  ExportSource source = impl_->driver.Export(wanted);
  source.state = AsBulkWork(source.state, impl_->context);
  return source;
}
std::unique_ptr<io::Executor> Node::Pace(io::Executor& thread) {
  return std::make_unique<PacedExecutor>(impl_->context, thread, BackgroundBudget::Priority::kBackup);
}
void Node::ReadApplied(LogIndex begin, std::size_t count_max, std::size_t bytes_max, EntriesDone done) {
  impl_->driver.ReadApplied(begin, count_max, bytes_max, std::move(done));
}
void Node::HoldLog(LogIndex first) { impl_->snapshots.compaction().HoldForArchive(first); }
TransferReply Node::TransferLeadership(std::optional<NodeId> to) { return impl_->health.transfer().Trigger(to); }
void Node::SetReady(bool is_ready) { impl_->driver.Feed(Readiness{is_ready}); }
void Node::HandOver(std::function<void()> done) { impl_->health.transfer().Leave(std::move(done)); }
StateHolders& Node::state_holders() { return impl_->health.space().holders(); }
std::uint64_t Node::quarantine_count() const { return impl_->integrity.quarantine_count(); }
std::expected<std::shared_ptr<const sm::Snapshot>, StateDefect> Node::LocalState() const {
  if (const auto defect = impl_->FindStateDefect()) return std::unexpected(*defect);
  return AsBulkWork(impl_->context.env.state_store.NewSnapshot(), impl_->context);
}

void Node::Watch(WatchSpec spec, std::shared_ptr<Watcher> watcher, WatchDone done) {
  impl_->watchers.Begin(std::move(spec), std::move(watcher), std::move(done));
}
void Node::Unwatch(WatchId id) { impl_->watchers.cursors().Remove(id); }
void Node::FeedWatch(WatchId id) { impl_->watchers.cursors().Feed(id); }
bool Node::WatchHoldsState(WatchId id) const { return impl_->watchers.cursors().HoldsState(id); }
bool Node::IsFeedingWatchers() const { return impl_->watchers.cursors().is_feeding(); }
void Node::StopWatches() { impl_->watchers.Stop(); }

void Node::AskMembers(ReportDetail detail, std::function<void(std::vector<MemberAnswer>)> done) const {
  impl_->operator_calls.AskMembers(detail, std::move(done));
}

void Node::AskAt(const Endpoint& address, std::function<void(MemberAnswer)> done) const {
  impl_->operator_calls.AskAt(address, std::move(done));
}

NodeSet Node::AskedWithin(Duration span) const { return impl_->operator_calls.AskedWithin(span); }

void Node::TriggerSnapshot() { impl_->snapshots.Trigger(); }

void Node::ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done) {
  impl_->startup.ForceSingleVoter(std::move(done));
}

void Node::ConfirmMove(const std::function<void(std::expected<void, std::string>)>& done) {
  done(impl_->startup.ConfirmMove());
}

void Node::SetChangeHook(ChangeHook hook) { impl_->change_hook = std::move(hook); }
void Node::SetInstallHook(InstallHook hook) { impl_->install_hook = std::move(hook); }

void Node::JoinAndRegister(std::function<void(const std::string& line)> progress,
                           std::function<void(std::expected<void, Exit>)> done) {
  impl_->startup.Run(std::move(progress), std::move(done));
}

bool Node::is_joining() const { return impl_->startup.is_running(); }
bool Node::has_joined() const { return impl_->startup.lifecycle().state() == lifecycle::StateName::kServing; }
bool Node::MayBootstrap() const { return impl_->startup.lifecycle().state() == lifecycle::StateName::kEmpty; }
void Node::AfterBootstrap(std::function<void()> done) { impl_->startup.AfterBootstrap(std::move(done)); }

const Raft& Node::raft() const { return impl_->driver.raft(); }
NodeId Node::id() const { return impl_->context.id(); }
ClusterId Node::cluster() const { return impl_->context.cluster; }
const Endpoint& Node::raft_address() const { return impl_->context.options.raft_advertise; }

Membership Node::membership() const {
  Membership newest = raft().membership();
  newest.identity.cluster = cluster();
  return newest;
}

}  // namespace metasrv::node
