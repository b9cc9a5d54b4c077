#include "node/startup/startup.h"

#include <algorithm>
#include <utility>

#include "common/remedy_action.h"
#include "node/startup/wire.h"
#include "sm/read.h"

namespace metasrv::node {
namespace {

constexpr Duration kJoinTimeout = Duration::Seconds(10);
// The nodes of a new cluster are started one after another, so a wait of up to this long causes no warning.
constexpr Duration kExpectedWait = Duration::Seconds(60);
constexpr Duration kGraceMin = Duration::Seconds(2);
// A voter that has sent nothing for this long is reported as silent. Without a leader, a live voter campaigns several
// times as often.
constexpr Duration kLongSilence = Duration::Seconds(10);

lifecycle::StartMode StartModeOf(const NodeOptions& options) {
  using enum lifecycle::StartMode;
  if (options.repair.rejoins) return kRejoin;
  if (options.single) return kSingle;
  return options.bootstrap_if_empty ? kIfAllAreEmpty : kJoin;
}

lifecycle::Setup SetupOf(const Context& context, bool is_first_start) {
  const NodeOptions& options = context.options;
  std::vector<Endpoint> join = options.join;
  std::erase(join, options.raft_advertise);
  return {.node = context.id(),
          .instance_id = context.life(),
          .address = options.raft_advertise,
          .client_address = options.grpc_advertise,
          .cluster_name = options.cluster_name,
          .mode = StartModeOf(options),
          .learner = options.learner,
          .join = std::move(join),
          .is_first_start = is_first_start,
          .has_plain_join = !options.bootstrap_if_empty,
          .bootstrap_delay = options.bootstrap_delay,
          .grace = std::max(kGraceMin, options.raft.election_timeout_max * 2),
          .timeout = options.wait_leader_timeout,
          .repair = options.repair,
          .asks_archive = context.env.read_archive != nullptr};
}

AdvertisedAddresses AdvertisedAddressesOf(const NodeOptions& options) {
  return {options.grpc_advertise, options.raft_tls_advertise};
}

}  // namespace

Startup::Startup(Context& context, RaftDriver& driver, Peers& peers, Requests& requests, const Space& space,
                 const Snapshots& snapshots, const HistoryCheck& history, lifecycle::Directory directory,
                 bool is_first_start)
    : context_(context),
      driver_(driver),
      peers_(peers),
      requests_(requests),
      space_(space),
      snapshots_(snapshots),
      history_(history),
      lifecycle_(SetupOf(context_, is_first_start), std::move(directory), driver.raft(), context_.Now(),
                 Prng(context_.env.random_seed).Fork("lifecycle")),
      import_(sm::ReadImport(context_.env.state_store)),
      tick_(context_.env.loop) {
  peers_.SetMuted(lifecycle_.IgnoresRaftMessages(driver_.raft()));
  OnQuiet();
}

void Startup::Abstain() {
  const bool abstains = lifecycle_.Abstains();
  if (abstains_ == abstains) return;
  abstains_ = abstains;
  driver_.Feed(metasrv::Abstain{abstains});
}

void Startup::Start() {
  has_outline_changed_ = !driver_.raft().membership().nodes.empty();
  Step(lifecycle::DirectoryStored{});
  tick_.Set(context_.Now() + lifecycle::kProbeInterval, [this] { Tick(); });
}

void Startup::Run(Progress progress, Done done) {
  if (driver_.stopped()) return done(std::unexpected(exit_));
  const std::optional<std::string> shortage = space_.Shortage();
  if (space_.BlocksService()) return done(std::unexpected(Exit{ExitReason::kNoSpace, *shortage}));
  if (shortage) progress("Warning: " + *shortage);
  progress_ = std::move(progress);
  done_ = std::move(done);
  Post(lifecycle::Begin{});
}

void Startup::Stop(const Exit& exit) {
  if (exit.reason != ExitReason::kStopped) exit_ = exit;
  FailRun(exit_);
}

void Startup::FailRun(Exit exit) {
  tick_.Cancel();
  if (space_.critical()) exit.remedy = {.action = Remedy::Action::kFreeSpace, .quote = *space_.Shortage()};
  if (done_) std::exchange(done_, nullptr)(std::unexpected(std::move(exit)));
}

void Startup::Tick() {
  if (driver_.stopped()) return;
  tick_.Set(context_.Now() + lifecycle::kProbeInterval, [this] { Tick(); });
  requests_.members().CompleteFork();
  Step(lifecycle::Tick{});
}

void Startup::Post(lifecycle::Event event) {
  context_.env.loop.Post(
      context_.lifetime.Guard([this, event = std::move(event)]() mutable { Step(std::move(event)); }));
}

void Startup::OnQuiet() {
  const Raft& raft = driver_.raft();
  context_.cluster = lifecycle_.cluster(raft);
  peers_.encoder().SetIdentity(raft.incarnation(), context_.cluster, lifecycle_.classifier(raft).is_forked());
  if (raft.leads()) is_filling_ = false;
  // The repair record of a diverged directory lists the voters of the other history, and must not be overwritten.
  if (!has_outline_changed_ || lifecycle_.state() == lifecycle::StateName::kDiverged) return;
  has_outline_changed_ = false;
  Place place = CurrentPlace();
  // A learner is excluded because it has no recorded directory id, so the membership of its lost directory would count
  // too.
  if (place.is_committed && !context_.options.learner) is_filling_ = false;
  if (context_.env.on_place) context_.env.on_place(std::move(place));
}

Place Startup::CurrentPlace() const {
  const Raft& raft = driver_.raft();
  const Membership& membership = raft.membership();
  Place place{.cluster = context_.cluster, .voters = {}};
  for (const NodeId voter : Without(membership.Voters(), context_.id())) {
    if (const auto address = peers_.addresses().Find(voter)) place.voters.push_back(*address);
  }
  const bool counts = membership.IsVoter(context_.id())
                          ? raft.CountsDisk(context_.id(), raft.incarnation())
                          : context_.options.learner && membership.Contains(context_.id());
  place.is_committed = counts && EndOf(raft.membership_id()) <= driver_.applied_end();
  return place;
}

pb::ForwardReply Startup::Answer(const pb::IdentifyRequest& request) {
  const lifecycle::ProbeRequest question = DecodeProbeRequest(request);
  if (request.has_asker()) Post(lifecycle::ProbeReceived{question});
  lifecycle::ProbeResponse answer = lifecycle_.AnswerTo(question, BuildView());
  answer.wall = context_.env.clock.WallNow();
  return EncodeProbeResponse(answer);
}

std::expected<void, std::string> Startup::ConfirmMove() {
  Step(lifecycle::Tick{});
  const lifecycle::Wait wait = lifecycle_.wait();
  if (!wait.is_confirmable()) {
    const std::string waiting = Explain(wait, context_.options).Text(context_.options);
    return std::unexpected("this node does not wait for a confirmation" + (waiting.empty() ? "" : ": " + waiting));
  }
  context_.Warn(DescribeConfirmation(wait, context_.options));
  Step(lifecycle::Confirmed{});
  return {};
}

void Startup::ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done) {
  if (lifecycle_.state() == lifecycle::StateName::kMoved) {
    return done(std::unexpected("this node is not a voter yet: " +
                                Explain(lifecycle_.wait(), context_.options).Text(context_.options)));
  }
  if (lifecycle_.state() == lifecycle::StateName::kDiverged)
    return done(std::unexpected(Explain(lifecycle_.wait(), context_.options).Text(context_.options)));
  // Upstream's nodes may be a majority that serves clients, and this node would never receive a message from their
  // leader.
  if (const NodeSet upstream = peers_.UpstreamMembers(); !upstream.empty()) {
    return done(
        std::unexpected(WithAdvice("the cluster is half migrated: node " + std::to_string(upstream.front().value()) +
                                       " still runs upstream, which may be serving clients",
                                   {Remedy::Action::kFinishMigration}, context_.options.site)));
  }
  requests_.members().ForceSingleVoter(std::move(done));
}

void Startup::FillStatus(NodeStatus& status) const {
  status.cluster = context_.cluster;
  status.hears_leader = !driver_.stopped() && lifecycle::HasLeader(driver_.raft());
  const Explanation wait = Explain(lifecycle_.wait(), context_.options);
  status.waiting = wait.Text(context_.options);
  status.remedy = wait.remedy;
  status.wait = lifecycle_.wait();
  status.foreign_leader = guard_.ForeignLeader();
}

// --- admission of peers' messages

bool Startup::Admit(const Decoded& message) {
  using Verdict = IdentityGuard::Verdict;
  if (const Verdict verdict = guard_.Check(message, lifecycle_);
      verdict != Verdict::kAdmitted || lifecycle_.IgnoresRaftMessages(driver_.raft())) {
    if (verdict == Verdict::kMisrouted || verdict == Verdict::kForeign) context_.env.transport.RejectSender();
    if (verdict != Verdict::kMisrouted && !message.forked) Post(lifecycle::Contacted{message.sender});
    return false;
  }
  const auto displaced = guard_.WhyDisplaced(message, peers_.addresses().Find(message.from));
  if (!displaced) return true;
  context_.env.transport.Send(message.sender, peers_.encoder().Encode(message.from, *displaced));
  // Only the leader drops the message, because its membership is the newest. A follower may lag behind, and then the
  // sender's address is the newer one.
  return !driver_.leads();
}

void Startup::OnDisplaced(const pb::Displaced& displaced) {
  const Endpoint there{displaced.host(), static_cast<std::uint16_t>(displaced.port())};
  if (guard_.IsDisplaced(displaced)) Post(lifecycle::Displaced{there});
}

void Startup::OnInstalled() {
  import_ = sm::ReadImport(context_.env.state_store);
  OnOutlineChanged();
  Post(lifecycle::StateInstalled{});
}

void Startup::OnTrace(const TraceEvent& event) {
  // A refused directory is not reported while the node waits, because a joining directory is not expected to count yet.
  const bool is_expected = lifecycle_.wait().reason != lifecycle::Wait::Reason::kNone;
  if (event.kind != TraceKind::kDiskRefused || !is_expected) guard_.OnTrace(event);
}

// --- the view

lifecycle::View Startup::BuildView() const {
  const Raft& raft = driver_.raft();
  const auto& table = peers_.addresses().table();
  lifecycle::View view{.raft = raft,
                       .being_added = peers_.addresses().BeingAdded(),
                       .heard = peers_.HeardWithin(context_.options.raft.election_timeout_min),
                       .upstream = peers_.UpstreamMembers(),
                       .has_client_data = driver_.machine().last_seq() != Seq(),
                       .is_installing = driver_.installing(),
                       .imported_term = Term(import_.term()),
                       .oldest_import = WallMillis(import_.oldest_write_ms()),
                       .first_write = WallMillis(history_.epochs().FirstWriteMillis()),
                       .has_removed_member = !driver_.machine().last_membership().removals().empty(),
                       .hears_foreign_leader = guard_.ForeignLeader().has_value()};
  if (const auto candidate = history_.RefusedCandidate()) view.other_history = peers_.addresses().Find(*candidate);
  NodeSet nodes = raft.membership().nodes;
  if (const std::optional<NodeId> leader = raft.leader()) nodes = With(std::move(nodes), *leader);
  for (const auto& [id, record] : table) {
    view.recorded[id] = EndpointOf(record);
    // A node that is being removed is omitted, or a fork would take it for a member that it has left behind, and admit
    // it again.
    if (!peers_.addresses().IsBeingRemoved(id)) nodes = With(std::move(nodes), id);
  }
  for (const NodeId id : nodes) {
    if (const auto address = peers_.addresses().Find(id)) view.addresses[id] = *address;
  }
  // A node that a next leader could still drop must write, because that commits the entry which has admitted it.
  const bool is_admitted =
      std::ranges::contains(driver_.machine().last_membership().membership().nodes(), context_.id().value());
  view.is_registered =
      is_admitted && table.contains(context_.id()) &&
      table.at(context_.id()).SerializeAsString() == AddSelf(true).add_node().node().SerializeAsString();
  // Installing a snapshot takes time without any message, so the clock counts as progress during it.
  const auto now = static_cast<std::uint64_t>(context_.Now().micros());
  const SnapshotFigures transfers = snapshots_.figures();
  view.snapshot_progress =
      transfers.sent_bytes - transfers.resent_bytes + transfers.received_bytes + (driver_.installing() ? now : 0);
  return view;
}

Situation Startup::SituationOf(const lifecycle::View& view) const {
  return {context_.options,
          view,
          driver_.machine().last_applied(),
          guard_.ForeignLeader().value_or(""),
          peers_.HeardWithin(kLongSilence),
          began_empty_};
}

// --- one step

void Startup::Step(lifecycle::Event event) {
  if (driver_.stopped()) return;
  const lifecycle::View view = BuildView();
  lifecycle::Output out = lifecycle_.Step(context_.Now(), {view, std::move(event)});
  peers_.SetMuted(lifecycle_.IgnoresRaftMessages(driver_.raft()));
  for (const lifecycle::Note& note : out.notes) Print(Describe(note, SituationOf(view)));
  ReportWait();
  if (out.exit) return End(ExitOf(*out.exit, SituationOf(view)));
  OnQuiet();
  CarryOut(std::move(out));
}

void Startup::CarryOut(lifecycle::Output out) {
  for (const auto& [node, address] : out.addresses) peers_.addresses().Learn(node, address);
  for (const Endpoint& address : out.reconnect) context_.env.transport.Reconnect(address);
  if (out.ends_verdict && context_.env.on_verdict_ended) context_.env.on_verdict_ended();
  if (out.has_started) is_filling_ = false;
  Abstain();
  if (out.store) Store(*out.store);
  if (out.bootstrap) Bootstrap(*out.bootstrap);
  if (out.reads_archive) {
    context_.env.read_archive(context_.lifetime.Guard([this](lifecycle::ArchiveRead read) { Post(std::move(read)); }));
  }
  if (out.fork) Fork(*std::move(out.fork));
  for (const auto& [address, question] : out.probes) SendProbe(address, question);
  if (out.join) Join(out.join->first, out.join->second);
  if (out.registration != lifecycle::Registration::kNone) Register(out.registration);
  is_bootstrapping_ = (is_bootstrapping_ || out.bootstrap) && !out.has_started;
  if (after_bootstrap_ && !is_bootstrapping_ && lifecycle_.state() != lifecycle::StateName::kEmpty)
    std::exchange(after_bootstrap_, nullptr)();
  if (!out.has_started || !done_) return;
  Print({.terminal = {"    Register-node: Ok"}, .info = {"Register-node Ok"}});
  std::exchange(done_, nullptr)({});
}

void Startup::Store(const lifecycle::Directory& directory) {
  driver_.StoreDirectory(directory.id, directory.record, [this] { Post(lifecycle::DirectoryStored{}); });
}

// After the first membership, a new cluster's log continues with the node's record and a repetition of the membership
// (export-format.md §10.7).
void Startup::Bootstrap(const metasrv::Bootstrap& bootstrap) {
  driver_.Feed(bootstrap);
  const auto on_rewritten = [this](const MembershipDone& ended) {
    const std::string id = std::to_string(context_.id().value());
    if (ended.result == MembershipResult::kDone) context_.Info("Initialized with: {" + id + "}");
    Post(lifecycle::Bootstrapped{});
  };
  requests_.forwarder().Write(AddSelf(false), Forwarder::Reach::kHere, [this, on_rewritten](const Outcome& written) {
    if (written.ok()) return requests_.members().Change(context_.id(), MembershipGoal::kRewrite, on_rewritten);
    context_.Warn("the node's record was not written: " + written.reply.detail());
    Post(lifecycle::Bootstrapped{});
  });
}

// The fork's first commands rewrite the node table. Clients find their nodes in it, so it must not lead them to the
// parent cluster.
void Startup::Fork(lifecycle::ForkPlan plan) {
  std::vector<std::string>& commands = plan.input.commands;
  for (const lifecycle::Profile& member : plan.members) {
    commands.push_back(AddNode(member.node, member.address, {member.client_address}, true).SerializeAsString());
  }
  for (const FormerAddress& former : plan.input.former) {
    const bool stays = std::ranges::find(plan.members, former.node, &lifecycle::Profile::node) != plan.members.end();
    if (!stays) commands.push_back(RemoveNode(former.node).SerializeAsString());
  }
  driver_.Feed(std::move(plan.input));
}

void Startup::SendProbe(const Endpoint& address, const lifecycle::ProbeRequest& question) {
  context_.env.transport.Call(address, EncodeProbeRequest(question).SerializeAsString(), lifecycle::kProbeTimeout,
                              context_.lifetime.Guard([this, address](io::CallEnd end, const std::string& bytes) {
                                auto answer = DecodeProbeResponse(address, end, bytes);
                                if (answer) NoteWallClock(*answer);
                                Post(lifecycle::ProbeEnded{address, std::move(answer)});
                              }));
}

// The creator of a fork leads without an election, so only probes can tell it the clocks of a majority before it issues
// log time (decision 0006).
void Startup::NoteWallClock(const lifecycle::ProbeResponse& answer) {
  const lifecycle::Profile& peer = answer.profile;
  if (answer.wall == WallMillis() || peer.node == context_.id() || peer.status != lifecycle::MemberStatus::kMoved)
    return;
  if (lifecycle_.classifier(driver_.raft()).IsOwnCluster(peer)) driver_.NoteWallClock(peer.node, answer.wall);
}

void Startup::Join(const Endpoint& address, const lifecycle::JoinRequest& request) {
  const std::string via = " cluster via " + ToString(address);
  if (!request.asks_last_removal) context_.Info("try to join" + via + ", timeout: Some(10s)...");
  const auto on_reply = [this, address, via](io::CallEnd end, const std::string& bytes) {
    lifecycle::JoinEnded ended = DecodeJoinReply(address, end, bytes);
    if (ended.last_removal) return Post(std::move(ended));
    const std::uint64_t received = snapshots_.figures().received_bytes;
    if (ended.result == lifecycle::JoinEnded::Result::kJoined) {
      context_.Info("join" + via + " success");
    } else if (end != io::CallEnd::kAnswered && lifecycle::HasLeader(driver_.raft())) {
      context_.Info("still joining" + via + ": " + std::to_string(received >> 20U) + " MiB of snapshot received, " +
                    std::to_string(driver_.raft().log().end().value()) + " log entries");
      ended.detail.clear();
    } else if (IsRecentEmptyStart() && ended.result != lifecycle::JoinEnded::Result::kRefused) {
      context_.Info(ended.detail + " while joining" + via);
    } else {
      context_.Warn(ended.detail + " while joining" + via);
    }
    Post(std::move(ended));
  };
  pb::ForwardRequest encoded = EncodeJoin(request, AdvertisedAddressesOf(context_.options));
  if (request.must_be_listed) *encoded.mutable_join()->mutable_history() = history_.Query();
  context_.env.transport.Call(address, encoded.SerializeAsString(), kJoinTimeout, context_.lifetime.Guard(on_reply));
}

void Startup::Register(lifecycle::Registration registration) {
  if (registration == lifecycle::Registration::kRead)
    return AwaitCatchUp(context_.Now() + context_.options.catch_up_timeout);
  pb::ForwardRequest request;
  request.set_hops(1);
  request.set_registers(true);
  *request.mutable_write() = AddSelf(true);
  requests_.forwarder().Route(std::move(request), Forwarder::Reach::kAnywhere, [this](const Outcome& outcome) {
    EndRegistration(outcome.ok(), outcome.reply.detail());
  });
}

// Repeats a linearizable read until the node has caught up. Unlike a client, the start cannot turn to another node.
void Startup::AwaitCatchUp(Instant deadline) {
  requests_.reads().Add(Reads::View::kFull, [this, deadline](const ReadResult& read) {
    if (read.status == ReadStatus::kBehind && context_.Now() < deadline) return AwaitCatchUp(deadline);
    EndRegistration(read.status == ReadStatus::kReady, "no leader");
  });
}

void Startup::EndRegistration(bool ok, const std::string& error) {
  Post(lifecycle::RegistrationEnded{ok ? std::nullopt : std::optional(error)});
}

pb::Command Startup::AddSelf(bool overriding) const {
  return AddNode(context_.id(), context_.options.raft_advertise, AdvertisedAddressesOf(context_.options), overriding);
}

// --- output for the operator

void Startup::Print(const Lines& lines) const {
  for (const std::string& line : lines.info) context_.Info(line);
  for (const std::string& line : lines.warnings) context_.Warn(line);
  for (const std::string& line : lines.terminal) {
    if (done_) progress_(line);
  }
}

bool Startup::IsRecentEmptyStart() const { return began_empty_ && context_.Now() < created_at_ + kExpectedWait; }

// Reports each wait that may last, once. An expected wait is logged as information, and again as a warning if it lasts
// too long.
void Startup::ReportWait() {
  const lifecycle::Wait& wait = lifecycle_.wait();
  const bool needs_operator = wait.needs_operator();
  if (!needs_operator && wait.detail.empty()) return;
  const std::string text = Explain(wait, context_.options).Text(context_.options);
  const bool warns = needs_operator || !IsRecentEmptyStart();
  if (reported_wait_ == text && has_warned_of_wait_ == warns) return;
  reported_wait_ = text;
  has_warned_of_wait_ = warns;
  if (!warns) return context_.Info(text);
  Print(
      {.terminal = needs_operator ? std::vector{"Waiting: " + text} : std::vector<std::string>(), .warnings = {text}});
}

// A failed start is reported to the caller of Run, which stops the node. A serving node stops at once. So does a node
// whose directory is to be replaced, because it would lose what it commits while its ports close.
void Startup::End(const Exit& exit) {
  if (done_ && !exit.restarts()) {
    FailRun(exit);
  } else {
    driver_.Fail(exit);
  }
}

}  // namespace metasrv::node
