#include "sim/workload/api_watchers.h"

#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/invariants/watch_progress.h"
#include "sim/checkers/port_check.h"
#include "sim/workload/watchers.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kPause("api_watch.pause");
constexpr io::DrawKind kPlan("api_watch.plan");
// Apart from the operations of other clients.
constexpr std::uint64_t kFirstOperation = std::uint64_t{1} << 40U;
constexpr std::uint64_t kTurnsMax = 1'000'000;

}  // namespace

// One watch, from being asked for to its end.
class ApiWatchers::Watch final : public net::AnswerHandler {
 public:
  Watch(ApiWatchers& owner, std::size_t client, NodeId node, std::uint64_t operation, const meta::WatchRequest& request)
      : owner_(owner),
        client_(client),
        node_(node),
        epoch_(owner.cluster_.histories().Epoch(node)),
        operation_(operation),
        visible_end_(owner.judges_.visible_end()) {
    plan_.who = "watch " + std::to_string(operation - kFirstOperation) + " on n" + std::to_string(node.value());
    plan_.begin = request.key();
    plan_.end = request.key_end();
    plan_.filter = request.filter_type();
    plan_.flush = request.initial_flush();
  }

  // The client has gone, or hears nothing more.
  void Drop() {
    dropped_ = true;
    if (const auto call = std::exchange(call_, nullptr)) call->Cancel();
  }
  void SetCall(std::shared_ptr<net::ClientCall> call) {
    call_ = std::move(call);
    if (dropped_) ++owner_.forgotten_;
  }
  void BeginRest() {
    if (owner_.cluster_.Running(node_)) rest_end_ = owner_.cluster_.ReadableEnd(node_);
  }
  void JudgeDrained() {
    if (!judge_ || !Trusted() || !owner_.cluster_.Running(node_)) return;
    owner_.probes_.Hit(Probe::k_api_watch_drained);
    judge_->OnDrained(rest_end_);
  }

 private:
  // Whoever has the head misses nothing from now on (grpc-api.md §1.3).
  void OnHead() override {
    if (dropped_ || owner_.cluster_.histories().Epoch(node_) != epoch_) return;
    const auto began = owner_.cluster_.api_ledger().watches.find(operation_);
    if (began == owner_.cluster_.api_ledger().watches.end()) {
      // The node could not begin the watch, and ends it behind these headers.
      is_declined_ = true;
      if (plan_.flush) owner_.verdict_.Broken(kWatchFlush, plan_.who + " gets headers, and no initial flush");
      return;
    }
    plan_.start = began->second;
    if (plan_.start < visible_end_) owner_.verdict_.Broken(kWatchBeginsCurrent, plan_.who);
    if (owner_.judges_.history().IsImported(plan_.start)) return;
    judge_.emplace(plan_, owner_.judges_.history(), owner_.verdict_);
    owner_.probes_.Hit(Probe::k_api_watch_begun);
  }
  void OnMessage(std::string_view message) override {
    meta::WatchResponse response;
    CHECK(response.ParseFromArray(message.data(), static_cast<int>(message.size())));
    CHECK(!is_declined_);
    if (dropped_ || !judge_ || !Trusted()) return;
    if (response.has_event() && !response.is_initialization()) owner_.probes_.Hit(Probe::k_api_watch_event);
    judge_->OnMessage(response, owner_.judges_.history().end());
  }
  void OnEnd(const net::CallEnd& end) override {
    if (dropped_) return;
    if (owner_.forgotten_ == 0 && end.status.text.contains("streams_per_connection_max")) {
      owner_.verdict_.Broken(kPortsKeepBudgets, plan_.who + " is refused: " + end.status.text);
    }
    if (end.was_told) owner_.probes_.Hit(Probe::k_api_watch_ended);
    owner_.clients_[client_].watch.reset();
    owner_.Pause(client_);
  }
  // A state that somebody has damaged behind its node's back proves nothing.
  [[nodiscard]] bool Trusted() const {
    return owner_.cluster_.histories().Epoch(node_) == epoch_ &&
           !owner_.judges_.WasRotten(owner_.cluster_.NodeOf(node_), plan_.start) && !owner_.verdict_.failed();
  }

  ApiWatchers& owner_;
  const std::size_t client_;
  const NodeId node_;
  const std::size_t epoch_;  // in which the node belongs to the main history
  const std::uint64_t operation_;
  const LogIndex visible_end_;  // at the request
  WatchPlan plan_;
  std::shared_ptr<net::ClientCall> call_;
  std::optional<WatchJudge> judge_;  // once it has begun
  LogIndex rest_end_;                // of what its node had applied when the rest began
  bool dropped_ = false;
  bool is_declined_ = false;
};

ApiWatchers::ApiWatchers(io::World& world, const RunOptions& options, Cluster& cluster, Judges& judges,
                         Verdict& verdict, Probes& probes)
    : world_(world),
      options_(options),
      cluster_(cluster),
      judges_(judges),
      verdict_(verdict),
      probes_(probes),
      clients_(options.api == 0 ? 0 : options.watchers),
      api_(world, cluster.streams(), options) {}

ApiWatchers::~ApiWatchers() {
  for (const Client& client : clients_) {
    if (client.watch) client.watch->Drop();
  }
}

void ApiWatchers::Start() {
  for (std::size_t client = 0; client < clients_.size(); ++client) Pause(client);
}

void ApiWatchers::Pause(std::size_t client) {
  const auto millis =
      world_.draws().BetweenAt(kPause, client, clients_[client].turns, 1, options_.watch_pause_max_ms + 1);
  world_.After(Duration::Millis(static_cast<std::int64_t>(millis)), [this, client] { Open(client); });
}

void ApiWatchers::Open(std::size_t index) {
  Client& client = clients_[index];
  if (stopped_ || client.watch) return;
  Prng prng(world_.draws().RawAt(kPlan, index, client.turns));
  const std::uint64_t turn = ++client.turns;
  const NodeId node = cluster_.ids()[prng.Below(cluster_.ids().size())];
  if (!cluster_.histories().InMain(node)) return Pause(index);
  const node::KeyRange range = DrawWatchRange(prng, options_.keys);
  meta::WatchRequest request;
  request.set_key(range.begin);
  request.set_key_end(range.end);
  request.set_filter_type(static_cast<meta::WatchRequest::FilterType>(prng.Below(3)));
  request.set_initial_flush(prng.Chance(500'000));
  const std::uint64_t life = options_.watch_life_max_ms == 0 ? 0 : prng.Between(1, options_.watch_life_max_ms);
  const std::uint64_t operation = kFirstOperation + index * kTurnsMax + turn;
  client.watch = std::make_shared<Watch>(*this, index, node, operation, request);
  api_.Open(node, {.operation = operation, .method = "Watch", .messages = {request.SerializeAsString()}}, client.watch,
            [watch = client.watch](std::shared_ptr<net::ClientCall> call) { watch->SetCall(std::move(call)); });
  if (life == 0) return;
  world_.After(Duration::Millis(static_cast<std::int64_t>(life)), [this, index, turn] { GiveUp(index, turn); });
}

void ApiWatchers::GiveUp(std::size_t index, std::uint64_t turn) {
  Client& client = clients_[index];
  if (stopped_ || client.turns != turn || !client.watch) return;
  probes_.Hit(Probe::k_api_watch_cancelled);
  std::exchange(client.watch, nullptr)->Drop();
  Pause(index);
}

void ApiWatchers::OpenAnew() {
  if (stopped_) return;
  for (std::size_t index = 1; index < clients_.size(); index += 2) {
    if (const auto watch = std::exchange(clients_[index].watch, nullptr)) watch->Drop();
    Open(index);
  }
}

void ApiWatchers::BeginRest() {
  for (const Client& client : clients_) {
    if (client.watch) client.watch->BeginRest();
  }
}

void ApiWatchers::JudgeAtRest() {
  for (const Client& client : clients_) {
    if (client.watch && !verdict_.failed()) client.watch->JudgeDrained();
  }
  for (const NodeId id : cluster_.ids()) {
    if (clients_.empty() || !cluster_.Running(id)) continue;
    // One more may be an odd call.
    const std::uint64_t open = cluster_.Find(id)->status().watches.open;
    if (open <= clients_.size() + forgotten_ + 1) continue;
    verdict_.Broken(kPortsKeepBudgets, Name(id) + " keeps " + std::to_string(open) + " watches for fewer clients");
  }
}

}  // namespace metasrv::sim
