#include "sim/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"
#include "sim/checkers/status_check.h"
#include "sim/cluster/restore.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kPhantom(99);
constexpr Duration kSettleMax = Duration::Seconds(1);
constexpr Duration kSupervisorPause = Duration::Millis(200);
constexpr io::DrawKind kDrift("clock.drift");
constexpr io::DrawKind kSkew("clock.skew");

// Uniform in [-limit, limit].
std::int64_t Symmetric(io::Draws& draws, const io::DrawKind& kind, NodeId id, std::int64_t limit) {
  const auto drawn = draws.BetweenAt(kind, io::ActorOf(id), 0, 0, 2 * static_cast<std::uint64_t>(limit));
  return static_cast<std::int64_t>(drawn) - limit;
}

// The entry that tells where `id` is reached, as a backup has it.
pb::Command AddressOf(NodeId id) {
  pb::Command command;
  auto* add = command.mutable_add_node();
  add->set_node_id(id.value());
  add->mutable_node()->set_name(std::to_string(id.value()));
  add->mutable_node()->set_addr(FirstEndpointOf(id).host);
  add->mutable_node()->set_port(FirstEndpointOf(id).port);
  return command;
}

constexpr Property kStopsHaveCause = {"a healthy log ends no node",
                                      "A node blames its log only when the disk has reported an error.",
                                      "docs/STORAGE.md, K7"};

void JudgeStop(const io::SimDisk& disk, const std::string& reason, Verdict& verdict) {
  const auto names = [&](io::ErrorKind kind) { return reason.contains(std::string(": ") + io::ToString(kind)); };
  const std::string detail = Name(disk.node()) + ": " + reason;
  if (names(io::ErrorKind::kNoSpace)) verdict.Broken(kFullDiskEndsNobody, detail);
  const bool has_cause = disk.log_has_failed() || disk.is_corrupt() || names(io::ErrorKind::kIo);
  if (reason.starts_with("log store: ") && !has_cause) verdict.Broken(kStopsHaveCause, detail);
}

}  // namespace

Endpoint FirstEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 28004}; }

Cluster::Cluster(io::World& world, const RunOptions& options, Judges& judges, Verdict& verdict, Probes& probes,
                 const Restored* restored)
    : world_(world),
      options_(options),
      judges_(judges),
      verdict_(verdict),
      probes_(probes),
      network_(world),
      streams_(world, options.ToWorldFaults().streams),
      trace_(world) {
  network_.SetObserver(&judges_);
  trace_.SetObserver([this](NodeId node, const TraceEvent& event) {
    judges_.OnTrace(node, event);
    if (on_trace_) on_trace_(node, event);
  });
  for (std::uint64_t i = 0; i < options.nodes; ++i) AddMachine(NodeId(options.first_id + i));
  if (restored != nullptr) judges_.OnRestored(*restored);
  for (auto& [id, member] : members_) {
    if (restored != nullptr) {
      member.machine->ReplaceDisk(restored->disks.at(id));
    } else if (options.import_like != 0) {
      Import(member);
    }
  }
}

Cluster::~Cluster() {
  for (auto& [id, member] : members_) {
    if (member.node) member.machine->Crash();
    if (member.api) member.api->Close();
    member.node.reset();
    member.api.reset();
    member.state_store.reset();
    member.log_store.reset();
  }
}

void Cluster::AddMachine(NodeId id) {
  io::Faults faults = options_.ToWorldFaults();
  faults.clock.drift_ppm = static_cast<std::int32_t>(Symmetric(world_.draws(), kDrift, id, faults.clock.drift_ppm));
  faults.clock.wall_skew_millis = Symmetric(world_.draws(), kSkew, id, faults.clock.wall_skew_millis);
  Member& member = members_[id];
  member.id = id;
  member.machine = std::make_unique<io::SimMachine>(world_, network_, id, FirstEndpointOf(id), faults);
  ids_.push_back(id);
}

bool Cluster::LearnsOnly(NodeId id) const {
  return id.value() >= options_.first_id + options_.nodes - options_.learners;
}

void Cluster::Start(NodeId id) {
  Member& member = At(id);
  if (member.node || member.keep_down || verdict_.failed()) return;
  if (!DiskSettled(member)) {
    world_.After(Duration::Millis(1), [this, id] { Start(id); });
    return;
  }
  if (member.disk_refused) WipeDisk(id);
  if (member.wiped && !member.ever_joined && !member.old_disk_in) PlaceWhereKnown(member);
  member.machine->PowerOn();
  member.incarnation = world_.Incarnation(id);
  OpenDisk(member);
  CreateNode(member);
  member.stays_outside = member.leaving && !member.rejoins;
  if (member.node && !member.stays_outside) Join(member);
}

bool Cluster::DiskSettled(Member& member) {
  io::SimDisk& disk = member.machine->disk();
  if (disk.PendingLogWrites() == 0) return true;
  if (world_.now() - member.down_since < kSettleMax) return false;
  disk.Crash();  // it hangs or has failed: somebody pulls the plug
  return true;
}

void Cluster::OpenDisk(Member& member) {
  const NodeId id = member.id;
  const auto contents = member.machine->log_store().Load();
  CHECK_EQ(contents.has_value(), !member.machine->disk().is_corrupt());
  member.log_store = std::make_unique<ObservedLogStore>(
      member.machine->log_store(),
      ObservedLogStore::Listener{[this, id](const io::LogBatch& batch) { judges_.OnLogIssued(id, batch); },
                                 [this, id] { judges_.OnLogDurable(id); }, [this, id] { judges_.OnLogFailed(id); }});
  member.state_store = std::make_unique<ObservedStateStore>(
      member.machine->state_store(),
      [this, id](LogId last, std::uint64_t sum, bool installed) { judges_.OnState(id, last, sum, installed); });
  if (!contents) return;
  std::optional<Judges::StateSeen> state;
  if (const auto last = member.state_store->last_applied()) {
    const bool durable = member.machine->disk().PendingStateWrites() == 0;
    const bool is_marked = sm::ReadQuarantine(*member.state_store).has_value();
    state.emplace(Judges::StateSeen{*last, member.state_store->row_sum(), durable, is_marked});
  }
  judges_.OnOpened(id, member.incarnation, *contents, state);
}

node::NodeOptions Cluster::OptionsOf(NodeId id) const {
  const Member& member = At(id);
  node::NodeOptions options = options_.ToNodeOptions(id);
  options.raft_advertise = EndpointOf(id);
  options.grpc_advertise = "n" + std::to_string(id.value()) + ":9191";
  options.single = id == NodeId(1) && !member.rejoins && !member.wiped;
  options.learner = LearnsOnly(id);
  if (options.single || (member.leaving && !member.rejoins)) return options;
  // What a node joined with stays in its configuration.
  bool as_ever = options_.join_first != 0 && member.keeps_file && !member.wiped && member.rejoin_count == 0;
  // Members that moved together find each other by the first alone, who then must not be missing.
  if (At(ids_.front()).moves > 0 && options_.healing_mode() != Healing::kAll) as_ever = false;
  for (const NodeId other : ids_) {
    if (other != id && (!as_ever || other == ids_.front())) options.join.push_back(EndpointOf(other));
  }
  return options;
}

void Cluster::CreateNode(Member& member) {
  const NodeId id = member.id;
  const std::uint32_t incarnation = member.incarnation;
  member.aside = std::make_unique<io::SimAside>(world_, member.machine->loop().actor());
  const node::Environment environment{member.machine->clock(),
                                      member.machine->loop(),
                                      member.machine->transport(),
                                      *member.log_store,
                                      *member.state_store,
                                      trace_,
                                      world_.draws().RawAt(io::DrawKind("node.seed"), io::ActorOf(id), incarnation),
                                      [this, id, incarnation](const node::Exit& exit) {
                                        const std::string& reason = exit.text;
                                        probes_.Hit(Probe::k_node_fatal);
                                        JudgeStop(At(id).machine->disk(), reason, verdict_);
                                        JudgeEndAsCopy(At(id), reason);
                                        judges_.OnFailed(id);
                                        RestartSoon(id, incarnation);
                                      },
                                      {},
                                      member.aside.get()};
  auto created = node::Node::Create(OptionsOf(id), environment);
  if (member.machine->disk().is_corrupt()) {
    if (created) return verdict_.Broken(kDamageStops, Name(id));
    return ReplaceDamaged(member);
  }
  if (!created) {
    verdict_.Broken(kRestartable, Name(id) + ": " + created.error().detail);
    return;
  }
  member.node = std::move(*created);
  member.node->SetChangeHook([this, id](const sm::Applied& applied) { judges_.OnApplied(id, applied); });
  member.node->SetInstallHook(
      [this, &member](const LogId&) { CheckStatus(member.id, member.node->status(), *member.state_store, verdict_); });
  judges_.OnRunning(id, member.node->raft(), member.machine->clock(), member.machine->disk());
  member.node->Start();
  if (options_.api == 0) return;
  member.api =
      std::make_unique<ApiPort>(world_, streams_, *member.machine, *member.node, options_, judges_, api_ledger_);
}

void Cluster::Join(Member& member) {
  const NodeId id = member.id;
  const std::uint32_t incarnation = member.incarnation;
  member.ready = false;
  member.node->JoinAndRegister([](const std::string&) {},
                               [this, id, incarnation](const auto& result) {
                                 Member& asked = At(id);
                                 if (asked.incarnation != incarnation || !asked.node) return;
                                 if (!result) JudgeEndAsCopy(asked, result.error().text);
                                 result ? OnJoined(asked) : OnNotJoined(asked);
                               });
}

void Cluster::OnJoined(Member& member) {
  if (!member.ever_joined) {
    probes_.Hit(member.moves > 0 ? Probe::k_moved_node_counted
                                 : (member.wiped ? Probe::k_voter_refilled : Probe::k_node_joined));
  }
  member.ready = member.ever_joined = member.keeps_file = true;
  // The first node goes back to `single`, with which it would never ask for its vote.
  const Raft& raft = member.node->raft();
  const bool is_committed = !raft.membership_id() || raft.membership_id()->index < raft.commit_end();
  const bool needs_join = member.id == NodeId(1) && !(is_committed && raft.membership().IsVoter(member.id));
  if (member.rejoins && !needs_join && member.open_leaves == 0 && LeaderCounts(member.id)) {
    probes_.Hit(Probe::k_node_rejoined);
    member.leaving = member.rejoins = false;
  }
}

void Cluster::OnNotJoined(Member& member) {
  probes_.Hit(Probe::k_join_retried);
  RestartSoon(member.id, member.incarnation);
  const RaftCore& core = member.node->raft().core();
  const auto leader = Leader();
  const bool counts = !leader || At(*leader).node->raft().core().CountsDisk(member.id, core.incarnation());
  if (!member.old_disk_in || (counts && !core.disk_refused())) return;
  // The operator does what the message says.
  probes_.Hit(Probe::k_old_disk_refused);
  member.disk_refused = true;
}

void Cluster::Import(Member& member) {
  NodeSet voters;
  NodeSet learners;
  for (const NodeId id : ids_) (LearnsOnly(id) ? learners : voters).push_back(id);
  io::DiskImage disk;
  io::LogBatch batch;
  batch.node_id = member.id;
  batch.append = {Entry::OfMembership({Term(0), NodeId(1), LogIndex(0)}, UniformMembership(voters, learners))};
  for (const NodeId id : ids_) {
    const LogId entry{Term(0), NodeId(1), LogIndex(batch.append.size())};
    batch.append.push_back(Entry::Normal(entry, AddressOf(id).SerializeAsString()));
  }
  judges_.OnImported(member.id, batch.append);
  disk.log.Apply(batch);
  member.machine->ReplaceDisk(std::move(disk));
}

// A removed node may not know that it was removed, and then it registers without having joined.
bool Cluster::LeaderCounts(NodeId id) const {
  const auto leader = Leader();
  return leader && At(*leader).node->raft().core().membership().current().Contains(id);
}

bool Cluster::LeaderDropped(NodeId id) const {
  const auto leader = Leader();
  if (!leader) return false;
  const RaftCore& core = At(*leader).node->raft().core();
  const auto at = core.membership().current_id();
  return at && at->index < core.commit_end() && !core.membership().current().Contains(id);
}

void Cluster::RestartSoon(NodeId id, std::uint32_t incarnation) {
  world_.After(Duration(), [this, id, incarnation] {
    if (At(id).incarnation == incarnation) Crash(id);
  });
  world_.After(kSupervisorPause, [this, id] { Start(id); });
}

void Cluster::CountCrash(NodeId id) {
  probes_.Hit(Probe::k_node_crashed);
  if (Leader() == id) probes_.Hit(Probe::k_crash_leader);
  if (At(id).machine->disk().PendingLogWrites() > 0) probes_.Hit(Probe::k_crash_lost_writes);
}

void Cluster::Crash(NodeId id) {
  Member& member = At(id);
  if (!member.node) return;
  CountCrash(id);
  member.machine->Crash();
  TakeDown(member);
}

void Cluster::Kill(NodeId id) {
  Member& member = At(id);
  if (!member.node) return;
  probes_.Hit(Probe::k_process_kill);
  member.machine->KillProcess();
  TakeDown(member);
}

void Cluster::Stop(NodeId id) {
  Member& member = At(id);
  if (!member.node || world_.Paused(id)) return;
  probes_.Hit(Probe::k_graceful_stop);
  member.node->Stop();
  member.machine->Shutdown();
  TakeDown(member);
}

void Cluster::StopGracefully(NodeId id, std::function<void()> then) {
  Member& member = At(id);
  if (!member.node || member.stopping || world_.Paused(id)) return;
  member.stopping = true;
  const bool led = Leader() == id;
  if (led) probes_.Hit(Probe::k_stop_hand_over);
  // Not from inside the node, and only if it still runs.
  const auto later = [this, id, incarnation = member.incarnation](std::function<void()> next) {
    return [this, id, incarnation, next = std::move(next)] {
      world_.After(Duration(), [this, id, incarnation, next] {
        if (At(id).incarnation == incarnation && At(id).node) next();
      });
    };
  };
  const auto stop = later([this, id, then = std::move(then)] {
    Stop(id);
    if (!At(id).node) return then();
    At(id).stopping = false;  // it is paused: nobody waits for it
  });
  member.node->HandOver(later([this, id, led, stop] {
    if (led && Leader() != id) probes_.Hit(Probe::k_stop_handed_over);
    if (!At(id).api) return stop();
    At(id).node->StopWatches();
    At(id).api->SayGoodbye(stop);
  }));
}

void Cluster::TakeDown(Member& member) {
  member.stopping = false;
  // Whoever asked a dead node is not answered by its remains.
  const std::unique_ptr<ApiPort> port = std::exchange(member.api, nullptr);
  if (port) port->Close();
  const std::unique_ptr<node::Node> remains = std::exchange(member.node, nullptr);
  judges_.OnDied(member.id, member.machine->disk().IssuedLog().ToContents());
  member.ready = false;
  member.down_since = world_.now();
  if (on_down_) on_down_(member.id, member.incarnation);
}

void Cluster::Leave(NodeId id, NodeId via) {
  At(id).leaving = true;
  ++At(id).open_leaves;
  pb::ForwardRequest request;
  request.set_hops(1);
  request.mutable_leave()->set_node_id(id.value());
  const std::uint32_t rejoin_count = At(id).rejoin_count;
  AskAsOperator(via, std::move(request), [this, id, rejoin_count](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK && reply.error() != pb::FORWARD_REFUSED) return;
    Member& member = At(id);
    const bool is_last = member.open_leaves > 0 && --member.open_leaves == 0;
    if (reply.error() == pb::FORWARD_REFUSED) {
      if (!is_last || member.left || member.rejoins) return;
      member.leaving = false;
      if (member.node && std::exchange(member.stays_outside, false)) Join(member);
      return;
    }
    probes_.Hit(Probe::k_node_left);
    // It may have come back before this answer did.
    if (member.rejoin_count != rejoin_count) return;
    member.left = true;
    member.rejoins = false;
  });
}

void Cluster::JoinPhantom(NodeId via) {
  pb::ForwardRequest request;
  request.set_hops(1);
  request.mutable_join()->set_node_id(kPhantom.value());
  request.mutable_join()->set_host("nowhere");
  request.mutable_join()->set_port(1);
  AskAsOperator(via, std::move(request), [](const pb::ForwardReply&) {});
}

void Cluster::RemovePhantom(NodeId via) {
  if (!LeaderCounts(kPhantom)) return;
  pb::ForwardRequest request;
  request.set_hops(1);
  request.mutable_leave()->set_node_id(kPhantom.value());
  AskAsOperator(via, std::move(request), [](const pb::ForwardReply&) {});
}

void Cluster::AskAsOperator(NodeId via, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done) {
  CHECK(Running(via));
  At(via).machine->loop().Post(
      [this, via, request = std::move(request), done = std::move(done)] { At(via).node->Forward(request, done); });
}

void Cluster::Rejoin(NodeId id) {
  Member& member = At(id);
  CHECK(member.left);
  member.left = false;
  member.rejoins = true;
  ++member.rejoin_count;
  Stop(id);
  Start(id);
}

std::optional<NodeId> Cluster::Leader() const {
  std::optional<NodeId> leader;
  Term highest;
  for (const auto& [id, member] : members_) {
    if (!member.node) continue;
    const RaftCore& core = member.node->raft().core();
    if (!std::holds_alternative<metasrv::Leader>(core.role())) continue;
    if (leader && core.hard_state().term < highest) continue;
    leader = id;
    highest = core.hard_state().term;
  }
  return leader;
}

LogIndex Cluster::ReadableEnd(NodeId id) const {
  const auto last = At(id).state_store->last_applied();
  return last ? last->index.Next() : LogIndex(0);
}

void Cluster::Write(NodeId id, pb::Command command, std::function<void(const node::Outcome&)> done) {
  Member& member = At(id);
  CHECK(member.node != nullptr);
  const std::uint32_t incarnation = member.incarnation;
  member.machine->loop().Post([this, id, incarnation, command = std::move(command), done = std::move(done)]() mutable {
    const Instant begun = At(id).machine->clock().Now();
    At(id).node->Write(std::move(command), [this, id, incarnation, begun, done = std::move(done)](const auto& result) {
      if (!At(id).node || At(id).incarnation != incarnation) return;
      const bool wrote_it = result.entry && !result.forwarded_to;
      if (wrote_it) judges_.OnWritten(id, begun, At(id).machine->clock().Now(), result.entry->index);
      done(result);
    });
  });
}

void Cluster::Read(NodeId id, std::function<void(const node::ReadResult&)> done) {
  Member& member = At(id);
  CHECK(member.node != nullptr);
  const std::uint32_t incarnation = member.incarnation;
  member.machine->loop().Post([this, id, incarnation, done = std::move(done)]() mutable {
    At(id).node->Read([this, id, incarnation, done = std::move(done)](const auto& result) {
      if (At(id).node && At(id).incarnation == incarnation) done(result);
    });
  });
}

void Cluster::Export(NodeId id, std::function<void(node::ExportSource)> done) {
  CHECK(Running(id));
  At(id).machine->loop().Post([this, id, done = std::move(done)] { done(At(id).node->Export()); });
}

}  // namespace metasrv::sim
