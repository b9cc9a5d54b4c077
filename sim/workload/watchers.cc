#include "sim/workload/watchers.h"

#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "consensus/core.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/invariants/watch_backlog.h"
#include "sim/checkers/invariants/watch_progress.h"
#include "sim/checkers/port_check.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kPause("watch.pause");
constexpr io::DrawKind kPlan("watch.plan");
constexpr io::DrawKind kPace("watch.pace");
constexpr Duration kOpenMax = Duration::Millis(500);  // then another node is tried
constexpr Duration kSlowPaceMax = Duration::Millis(400);

WatchProgress::Timeouts TimeoutsOf(const RunOptions& options) {
  const node::NodeOptions node = options.ToNodeOptions(NodeId(1));
  return {node.raft.election_timeout_max, node.leader_wait, node.write_timeout};
}

}  // namespace

node::KeyRange DrawWatchRange(Prng& prng, std::uint64_t keys) {
  const auto key = [&] { return "k/" + std::to_string(prng.Below(keys)); };
  switch (prng.Below(6)) {
    case 0: return {"", "\x7f"};
    case 1: return {"k/", "k0"};
    case 2: {
      std::string begin = key();
      std::string end = key();
      if (begin > end) std::swap(begin, end);
      return {std::move(begin), end + "~"};
    }
    default: {
      const std::string only = key();
      return {only, only + '\0'};
    }
  }
}

struct WatchClients::Plan {
  NodeId node;
  std::uint32_t incarnation = 0;
  std::size_t epoch = 0;  // in which the node belongs to the main history
  node::WatchSpec spec;
  bool flush = false;
  bool slow = false;
};

// One watch: what the node pushes into, and the client that takes it out.
class WatchClients::Session final : public node::Watcher, public std::enable_shared_from_this<Session> {
 public:
  Session(WatchClients& owner, std::size_t client, const Plan& plan)
      : owner_(owner),
        client_(client),
        plan_(plan),
        progress_(plan.node, owner.judges_.visible_end(), TimeoutsOf(owner.options_), owner.verdict_) {}

  [[nodiscard]] const Plan& plan() const { return plan_; }
  [[nodiscard]] const std::optional<node::WatchId>& id() const { return id_; }
  [[nodiscard]] const std::optional<node::WatchEnd>& end() const { return queue_.end(); }
  [[nodiscard]] bool ended_gracefully() const { return queue_.end() && graceful_; }

  // Requires: the watch has begun, and nothing was pushed yet.
  void Start(node::WatchStart start, std::string who) {
    id_ = start.id;
    queue_.SetLimit(start.buffer_bytes);
    backlog_.emplace(who, owner_.options_.watch_buffer_bytes, owner_.verdict_);
    WatchPlan judged;
    judged.who = std::move(who);
    judged.begin = plan_.spec.range.begin;
    judged.end = plan_.spec.range.end;
    judged.filter = plan_.spec.filter;
    judged.flush = plan_.flush;
    judged.start = start.applied_end;
    judge_.emplace(std::move(judged), owner_.judges_.history(), owner_.verdict_);
    progress_.OnBegun(start.applied_end, Now());
    PollProgress();
    if (!plan_.flush) return;
    flush_.emplace(std::move(start.state), plan_.spec.range);
    TakeSoon();
  }

  // node::Watcher
  [[nodiscard]] bool Push(const node::SharedWatchMessage& message) override {
    if (dropped_) return true;
    if (flush_) owner_.probes_.Hit(Probe::k_watch_flush_overtaken);
    const bool is_kept = queue_.Push(message, owner_.world_.now());
    backlog_->OnPushed(message->cost(), owner_.world_.now(), is_kept);
    if (is_kept) TakeSoon();
    return is_kept;
  }
  void End(node::WatchEnd reason) override {
    if (dropped_) return;
    if (reason == node::WatchEnd::kOutOfTouch)
      progress_.OnEndedAsOutOfTouch(raft().membership().Contains(owner_.cluster_.NodeOf(plan_.node)), Now());
    if (!HasCause(reason)) owner_.verdict_.Broken(kWatchEndsHaveCause, Name(plan_.node) + " gives a false reason");
    queue_.End(reason);
    // A node that dies ends its watches as one that stops, and nobody is there to hear it.
    graceful_ = reason != node::WatchEnd::kStopped || owner_.cluster_.Running(plan_.node);
    TakeSoon();
  }
  [[nodiscard]] std::size_t backlog() const override { return queue_.bytes(); }

  // The client has gone.
  void Drop() { dropped_ = true; }
  // Nothing is on its way to the client.
  void JudgeDrained() {
    if (dropped_ || untrusted_ || flush_ || !queue_.empty() || queue_.end() || !owner_.cluster_.Running(plan_.node))
      return;
    if (!Trusted() || owner_.cluster_.Find(plan_.node)->IsFeedingWatchers()) return;
    owner_.probes_.Hit(Probe::k_watch_drained);
    judge_->OnDrained(owner_.cluster_.ReadableEnd(plan_.node));
  }

 private:
  // Consensus has its own checkers, so it is taken at its word.
  [[nodiscard]] const Raft& raft() const { return owner_.cluster_.Find(plan_.node)->raft(); }
  [[nodiscard]] Instant Now() const { return owner_.cluster_.machine(plan_.node).clock().Now(); }

  [[nodiscard]] bool HasCause(node::WatchEnd reason) const {
    if (reason == node::WatchEnd::kStateReplaced) return raft().core().installing();
    if (reason == node::WatchEnd::kBehind)
      return HasLeft() || owner_.cluster_.ReadableEnd(plan_.node) < owner_.judges_.committed_end();
    return reason != node::WatchEnd::kStateWrong || owner_.cluster_.WasCorrupted();
  }

  void PollProgress() {
    if (dropped_ || queue_.end() || !owner_.cluster_.Running(plan_.node) || HasLeft()) return;
    // A leader may come and go between two polls.
    const std::uint64_t sent = owner_.cluster_.SentWithLeader(plan_.node);
    progress_.OnPoll({std::exchange(sent_with_leader_, sent) != sent || raft().LeaderIsFresh(),
                      owner_.cluster_.ReadableEnd(plan_.node), owner_.judges_.visible_end()});
    io::SimMachine& machine = owner_.cluster_.machine(plan_.node);
    const Duration election = Duration::Millis(static_cast<std::int64_t>(owner_.options_.election_max_ms));
    machine.loop().RunAt(machine.clock().Now() + election / WatchProgress::kPollsPerElection,
                         [self = shared_from_this()] { self->PollProgress(); });
  }

  void TakeSoon() {
    if (std::exchange(taking_, true)) return;
    Duration pace;
    if (plan_.slow && !owner_.stopped_) {
      pace = owner_.world_.draws().BetweenAt(kPace, client_, takes_++, Duration::Millis(1), kSlowPaceMax);
    }
    owner_.world_.After(pace, [self = shared_from_this()] {
      self->taking_ = false;
      self->Take();
    });
  }

  // A slow client takes one message, others what there is.
  void Take() {
    if (dropped_ || owner_.verdict_.failed()) return;
    if (queue_.end()) {
      owner_.NoteEnd(*queue_.end());
      return owner_.EndTurn(client_);
    }
    do {
      const auto message = NextMessage();
      if (!message) break;
      Tell(*message);
    } while (!plan_.slow && !owner_.verdict_.failed());
    if (flush_ || !queue_.empty()) return TakeSoon();
    JudgeDrained();
  }

  node::SharedWatchMessage NextMessage() {
    if (!flush_) {
      node::SharedWatchMessage message = queue_.Pop();
      if (message) backlog_->OnTaken(message->cost());
      return message;
    }
    meta::WatchResponse response;
    if (const auto record = flush_->Next()) {
      response.set_is_initialization(true);
      response.mutable_event()->mutable_key()->assign(record->key);
      CHECK(response.mutable_event()->mutable_current()->ParseFromString(std::string(record->value)));
    } else {
      flush_.reset();
      owner_.probes_.Hit(Probe::k_watch_flushed);
    }
    return std::make_shared<node::WatchMessage>(response, nullptr);
  }

  void Tell(const node::WatchMessage& message) {
    if (!Trusted()) return;
    meta::WatchResponse response;
    CHECK(response.ParseFromString(message.bytes()));
    owner_.world_.Mix(Hash64(message.bytes()));
    if (response.has_event() && !response.is_initialization()) owner_.probes_.Hit(Probe::k_watch_event);
    judge_->OnMessage(response, owner_.cluster_.ReadableEnd(plan_.node));
  }

  [[nodiscard]] bool HasLeft() const { return owner_.cluster_.histories().Epoch(plan_.node) != plan_.epoch; }

  // What a node tells from a state that somebody has damaged behind its back proves nothing.
  [[nodiscard]] bool Trusted() {
    if (!untrusted_ && (HasLeft() || owner_.judges_.Rotten(plan_.node))) {
      untrusted_ = true;
      owner_.probes_.Hit(Probe::k_watch_untrusted);
    }
    return !untrusted_;
  }

  WatchClients& owner_;
  const std::size_t client_;
  const Plan plan_;
  std::optional<node::WatchId> id_;
  node::WatchQueue queue_;
  std::optional<node::WatchFlush> flush_;
  std::optional<WatchJudge> judge_;
  std::optional<WatchBacklog> backlog_;
  WatchProgress progress_;
  std::uint64_t sent_with_leader_ = 0;  // at the last poll
  std::uint64_t takes_ = 0;
  bool taking_ = false;
  bool graceful_ = true;
  bool dropped_ = false;
  bool untrusted_ = false;
};

WatchClients::WatchClients(io::World& world, const RunOptions& options, Cluster& cluster, Judges& judges,
                           Verdict& verdict, Probes& probes)
    : world_(world),
      options_(options),
      cluster_(cluster),
      judges_(judges),
      verdict_(verdict),
      probes_(probes),
      clients_(options.api == 0 ? options.watchers : 0) {}

WatchClients::~WatchClients() {
  for (const Client& client : clients_) {
    if (client.session) client.session->Drop();
  }
}

void WatchClients::Start() {
  for (std::size_t client = 0; client < clients_.size(); ++client) Pause(client);
}

void WatchClients::Pause(std::size_t client) {
  const auto millis = world_.draws().BetweenAt(kPause, client, clients_[client].turns, 0, options_.watch_pause_max_ms);
  world_.After(Duration::Millis(static_cast<std::int64_t>(millis)), [this, client] { Open(client); });
}

void WatchClients::Open(std::size_t index) {
  if (stopped_) return;
  Client& client = clients_[index];
  Prng prng(world_.draws().RawAt(kPlan, index, client.turns));
  const std::uint64_t turn = ++client.turns;
  Plan plan;
  plan.node = cluster_.ids()[prng.Below(cluster_.ids().size())];
  plan.spec.range = DrawWatchRange(prng, options_.keys);
  plan.spec.filter = static_cast<meta::WatchRequest::FilterType>(prng.Below(3));
  plan.flush = prng.Chance(500'000);
  plan.slow = prng.Chance(static_cast<std::uint32_t>(options_.watch_slow_ppm));
  if (options_.same_watches != 0) {
    plan.node = cluster_.ids().front();
    plan.spec.range = {"k/", prng.Chance(300'000) ? "k/" + std::to_string(options_.keys / 2) : "k0"};
    plan.flush = true;
  }
  const std::uint64_t life = options_.watch_life_max_ms == 0 ? 0 : prng.Between(1, options_.watch_life_max_ms);
  if (!cluster_.Running(plan.node) || !cluster_.histories().InMain(plan.node)) return Pause(index);
  plan.epoch = cluster_.histories().Epoch(plan.node);
  plan.incarnation = cluster_.Incarnation(plan.node);
  cluster_.machine(plan.node).loop().Post([this, index, turn, plan] { Request(index, turn, plan); });
  world_.After(kOpenMax, [this, index, turn] {
    if (clients_[index].turns == turn && !clients_[index].session) Pause(index);
  });
  if (life == 0) return;
  world_.After(kOpenMax + Duration::Millis(static_cast<std::int64_t>(life)),
               [this, index, turn] { GiveUp(index, turn); });
}

void WatchClients::Request(std::size_t index, std::uint64_t turn, const Plan& plan) {
  const auto session = std::make_shared<Session>(*this, index, plan);
  cluster_.Find(plan.node)->Watch(plan.spec, session, lifetime_.Guard([this, index, turn, session](auto started) {
    if (cluster_.Running(session->plan().node))
      world_.OffLoop([&] { Begin(index, turn, session, std::move(started)); });
  }));
}

void WatchClients::Begin(std::size_t index, std::uint64_t turn, const std::shared_ptr<Session>& session,
                         std::expected<node::WatchStart, node::WatchRefusal> started) {
  Client& client = clients_[index];
  const Plan& plan = session->plan();
  const bool is_over = client.turns != turn || stopped_ || cluster_.histories().Epoch(plan.node) != plan.epoch;
  if (is_over || (started && judges_.history().IsImported(started->applied_end))) {
    if (started) cluster_.Find(plan.node)->Unwatch(started->id);
    return;
  }
  if (!started && started.error() == node::WatchRefusal::kStateWrong && !judges_.Rotten(plan.node)) {
    verdict_.Broken(kNoFalseQuarantine, Name(plan.node) + " refuses a watch");
  }
  if (options_.watches_max < clients_.size()) JudgeLimit(plan.node, started);
  if (!started) return probes_.Hit(Probe::k_watch_refused);
  static_cast<void>(judges_.MayTrustRead(plan.node));  // a watch is served from the state as well
  NoteBegin(plan);
  client.session = session;
  const std::string who = "watch " + std::to_string(turn) + " of client " + std::to_string(index) + " on n" +
                          std::to_string(plan.node.value()) + " from entry " +
                          std::to_string(started->applied_end.value());
  session->Start(std::move(*started), who);
}

void WatchClients::JudgeLimit(NodeId node, const std::expected<node::WatchStart, node::WatchRefusal>& started) {
  const std::uint64_t open = cluster_.Find(node)->status().watches.open;
  const bool is_refused = !started && started.error() == node::WatchRefusal::kTooMany;
  if (is_refused ? open == options_.watches_max : open <= options_.watches_max) return;
  verdict_.Broken(kPortsKeepBudgets,
                  Name(node) + (is_refused ? " refuses a watch beside " : " has watches: ") + std::to_string(open));
}

void WatchClients::NoteBegin(const Plan& plan) {
  probes_.Hit(Probe::k_watch_begun);
  if (plan.spec.range.end.ends_with('\0')) probes_.Hit(Probe::k_watch_of_one_key);
  if (cluster_.LearnsOnly(plan.node)) {
    probes_.Hit(Probe::k_watch_on_learner);
  } else if (cluster_.Leader() != plan.node) {
    probes_.Hit(Probe::k_watch_on_follower);
  }
}

void WatchClients::GiveUp(std::size_t index, std::uint64_t turn) {
  Client& client = clients_[index];
  if (stopped_ || client.turns != turn || !client.session || client.session->end()) return;
  const auto session = client.session;
  session->JudgeDrained();
  session->Drop();
  probes_.Hit(Probe::k_watch_cancelled);
  const Plan& plan = session->plan();
  cluster_.machine(plan.node).loop().Post([this, plan, id = *session->id()] {
    if (cluster_.Running(plan.node) && cluster_.Incarnation(plan.node) == plan.incarnation) {
      cluster_.Find(plan.node)->Unwatch(id);
    }
  });
  EndTurn(index);
}

void WatchClients::EndTurn(std::size_t index) {
  clients_[index].session.reset();
  Pause(index);
}

void WatchClients::NoteEnd(node::WatchEnd end) {
  switch (end) {
    case node::WatchEnd::kTooSlow: return probes_.Hit(Probe::k_watch_too_slow);
    case node::WatchEnd::kNoMemory: return probes_.Hit(Probe::k_watch_no_memory);
    case node::WatchEnd::kStateReplaced: return probes_.Hit(Probe::k_watch_state_replaced);
    case node::WatchEnd::kStateWrong: return probes_.Hit(Probe::k_watch_state_wrong);
    case node::WatchEnd::kOutOfTouch: return probes_.Hit(Probe::k_watch_out_of_touch);
    case node::WatchEnd::kBehind: return probes_.Hit(Probe::k_watch_behind);
    case node::WatchEnd::kStopped: return probes_.Hit(Probe::k_watch_stopped);
    case node::WatchEnd::kCancelled: break;
  }
}

void WatchClients::OnNodeDown(NodeId node, std::uint32_t incarnation) {
  for (std::size_t index = 0; index < clients_.size(); ++index) {
    const auto session = clients_[index].session;
    if (!session || session->plan().node != node || session->plan().incarnation != incarnation) continue;
    session->Drop();
    if (session->ended_gracefully()) {
      NoteEnd(*session->end());
    } else {
      probes_.Hit(Probe::k_watch_cut_off);
    }
    EndTurn(index);
  }
}

void WatchClients::JudgeAtRest() {
  for (const Client& client : clients_) {
    if (client.session && !verdict_.failed()) client.session->JudgeDrained();
  }
}

}  // namespace metasrv::sim
