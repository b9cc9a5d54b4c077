#include "sim/actors/workload/api_watchers.h"

#include <string>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "sim/actors/workload/command_maker.h"
#include "sim/actors/workload/tokens.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/process/port_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kPause("api_watch.pause");
constexpr io::DrawKind kPlan("api_watch.plan");
constexpr io::DrawKind kPace("watch.pace");
constexpr Duration kSlowPauseMax = Duration::Millis(400);
// A slow client's window holds about one change. The longest value needs this many windows.
constexpr std::uint64_t kSlowWindowsPerValue = 80;

// Draws a range to watch: all keys, a prefix, the keys between two others, or a single key.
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

// Draws a range of links or of targets: all of them, or those whose id or number begins with one digit.
node::KeyRange DrawCascadeRange(Prng& prng) {
  std::string prefix(prng.Below(2) == 0 ? kLinks : kTargets);
  if (prng.Below(2) == 0) prefix += std::to_string(prng.Between(1, 9));
  return {prefix, prefix + "\x7f"};
}

}  // namespace

// One watch, from its request to its end.
class ApiWatchers::Watch final : public net::AnswerHandler {
 public:
  Watch(ApiWatchers& owner, std::size_t client, NodeId node, std::uint64_t operation, const meta::WatchRequest& request)
      : owner_(owner),
        client_(client),
        node_(node),
        epoch_(owner.checkers_.histories().Epoch(node)),
        operation_(operation) {
    plan_.who = "watch " + std::to_string(owner.clients_[client].turns) + " of client " + std::to_string(client) +
                " on n" + std::to_string(node.value());
    plan_.begin = request.key();
    plan_.end = request.key_end();
    plan_.filter = request.filter_type();
    plan_.flush = request.initial_flush();
  }

  // Cancels the call, and ignores everything that still arrives.
  void Drop() {
    dropped_ = true;
    if (const auto call = std::exchange(call_, nullptr)) call->Cancel();
  }
  void SetCall(std::shared_ptr<net::ClientCall> call) {
    call_ = std::move(call);
    if (dropped_) ++owner_.orphan_count_;
  }
  // Names this watch if it has yet to receive something that its node has applied, or else returns an empty string.
  [[nodiscard]] std::string DescribeLag() {
    if (!change_checker_ || !IsTrusted() || !owner_.cluster_.Running(node_)) return "";
    if (change_checker_->IsBehind(owner_.cluster_.ReadableEnd(node_))) return plan_.who + " is behind";
    owner_.probes_.Hit(Probe::k_watch_drained);
    return "";
  }

 private:
  // Once the response headers have arrived, the client must receive every later change (grpc-api.md §1.3).
  void OnHead() override {
    if (owner_.ordinary_ != nullptr) owner_.ordinary_->OnWaited(plan_.who, requested_at_, owner_.world_.now());
    if (dropped_ || owner_.checkers_.histories().Epoch(node_) != epoch_) return;
    const auto began = owner_.checkers_.ledger().watches.find(operation_);
    if (began == owner_.checkers_.ledger().watches.end()) {
      // The node could not begin the watch, and will end it right after these headers.
      is_declined_ = true;
      if (plan_.flush) owner_.verdict_.Broken(kWatchFlush, plan_.who + " gets headers, and no initial flush");
      return;
    }
    plan_.start = began->second;
    if (owner_.replicas_.history().IsImported(plan_.start)) return;
    change_checker_.emplace(plan_, owner_.replicas_.history(), owner_.verdict_);
  }
  void OnMessage(std::string_view message) override {
    meta::WatchResponse response;
    CHECK(response.ParseFromArray(message.data(), static_cast<int>(message.size())));
    CHECK(!is_declined_);
    if (dropped_ || !change_checker_ || !IsTrusted()) return;
    change_checker_->OnMessage(response, owner_.replicas_.history().end());
    if (!response.has_event() || response.is_initialization()) return;
    owner_.probes_.Hit(Probe::k_watch_event);
    if (owner_.ordinary_ == nullptr) return;
    owner_.ordinary_->OnWatchEvent(plan_.who, change_checker_->last_entry(), owner_.world_.now(),
                                   owner_.cluster_.SlowFeedJobsOf(node_));
  }
  void OnEnd(const net::CallEnd& end) override {
    if (dropped_) return;
    if (owner_.orphan_count_ == 0 && end.status.text.contains("streams_per_connection_max")) {
      owner_.verdict_.Broken(kPortsKeepBudgets, plan_.who + " is refused: " + end.status.text);
    }
    if (change_checker_ && !end.is_from_server) owner_.probes_.Hit(Probe::k_watch_cut_off);
    owner_.clients_[client_].watch.reset();
    owner_.ScheduleOpen(client_);
  }
  // Returns false if the node has left the main history, or a fault has corrupted its state. Its events cannot be
  // checked then.
  [[nodiscard]] bool IsTrusted() const {
    return owner_.checkers_.histories().Epoch(node_) == epoch_ &&
           !owner_.replicas_.WasCorrupt(owner_.cluster_.NodeOf(node_), plan_.start) && !owner_.verdict_.failed();
  }

  ApiWatchers& owner_;
  const std::size_t client_;
  const NodeId node_;
  const std::size_t epoch_;  // Histories::Epoch of the node when the watch was requested
  const std::uint64_t operation_;
  const Instant requested_at_ = owner_.world_.now();
  WatchPlan plan_;
  std::shared_ptr<net::ClientCall> call_;
  std::optional<WatchChecker> change_checker_;  // set once the watch has begun
  bool dropped_ = false;
  bool is_declined_ = false;
};

ApiWatchers::ApiWatchers(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
                         Verdict& verdict, Probes& probes, OrdinaryCheck* ordinary)
    : world_(world),
      options_(options),
      cluster_(cluster),
      checkers_(checkers),
      verdict_(verdict),
      probes_(probes),
      ordinary_(ordinary),
      clients_(options.watchers),
      api_(world, cluster.streams(), options),
      slow_api_(world, cluster.streams(), options) {
  slow_api_.Throttle(options.api_value_bytes / kSlowWindowsPerValue, [this] { return DrawSlowPause(); });
}

ApiWatchers::~ApiWatchers() {
  for (const Client& client : clients_) {
    if (client.watch) client.watch->Drop();
  }
}

void ApiWatchers::Start() {
  for (std::size_t client = 0; client < clients_.size(); ++client) ScheduleOpen(client);
}

Duration ApiWatchers::DrawSlowPause() {
  return stopped_ ? Duration() : Millis(world_.draws().Between(kPace, 0, 1, kSlowPauseMax.millis()));
}

void ApiWatchers::ScheduleOpen(std::size_t client) {
  const auto millis =
      world_.draws().BetweenAt(kPause, client, clients_[client].turns, 1, options_.watch_pause_max_ms + 1);
  world_.After(Millis(millis), [this, client] { Open(client); });
}

void ApiWatchers::Open(std::size_t index) {
  Client& client = clients_[index];
  if (stopped_ || client.watch) return;
  Prng prng(world_.draws().RawAt(kPlan, index, client.turns));
  const std::uint64_t turn = ++client.turns;
  const bool is_alike = options_.same_watches != 0;
  const NodeId node = cluster_.ids()[is_alike ? 0 : prng.Below(cluster_.ids().size())];
  if (!checkers_.histories().InMain(node)) return ScheduleOpen(index);
  node::KeyRange range = DrawWatchRange(prng, options_.keys);
  if (UsesCascades(options_) && prng.Below(3) == 0) range = DrawCascadeRange(prng);
  if (is_alike) range = {"k/", prng.Chance(300'000) ? "k/" + std::to_string(options_.keys / 2) : "k0"};
  meta::WatchRequest request;
  request.set_key(range.begin);
  request.set_key_end(range.end);
  request.set_filter_type(static_cast<meta::WatchRequest::FilterType>(prng.Below(3)));
  request.set_initial_flush(is_alike || prng.Chance(500'000));
  const bool is_slow = prng.Chance(static_cast<std::uint32_t>(options_.watch_slow_ppm));
  const std::uint64_t lifetime_ms = options_.watch_life_max_ms == 0 ? 0 : prng.Between(1, options_.watch_life_max_ms);
  const std::uint64_t operation = cluster_.NewOperation();
  client.watch = std::make_shared<Watch>(*this, index, node, operation, request);
  ApiClients& connections = is_slow ? slow_api_ : api_;
  connections.Open(node, {.operation = operation, .method = "Watch", .messages = {request.SerializeAsString()}},
                   client.watch,
                   [watch = client.watch](std::shared_ptr<net::ClientCall> call) { watch->SetCall(std::move(call)); });
  if (lifetime_ms == 0) return;
  // A slow client may pause before it sends the request.
  const Duration opening = is_slow ? kSlowPauseMax : Duration();
  world_.After(opening + Millis(lifetime_ms), [this, index, turn] { CancelWatch(index, turn); });
}

void ApiWatchers::CancelWatch(std::size_t index, std::uint64_t turn) {
  Client& client = clients_[index];
  if (stopped_ || client.turns != turn || !client.watch) return;
  probes_.Hit(Probe::k_watch_cancelled);
  std::exchange(client.watch, nullptr)->Drop();
  ScheduleOpen(index);
}

void ApiWatchers::ReopenHalf() {
  if (stopped_) return;
  for (std::size_t index = 1; index < clients_.size(); index += 2) {
    if (const auto watch = std::exchange(clients_[index].watch, nullptr)) watch->Drop();
    Open(index);
  }
}

std::string ApiWatchers::FindLaggingWatch() {
  for (const Client& client : clients_) {
    if (std::string lag = client.watch ? client.watch->DescribeLag() : ""; !lag.empty()) return lag;
  }
  return "";
}

void ApiWatchers::CheckNoneAbandoned() {
  for (const NodeId id : cluster_.ids()) {
    if (clients_.empty() || !cluster_.Running(id)) continue;
    // One extra watch is allowed, because the fault `odd_call` may have opened it.
    const std::uint64_t open = cluster_.Find(id)->status().watches.open;
    if (open <= clients_.size() + orphan_count_ + 1) continue;
    verdict_.Broken(kPortsKeepBudgets, Name(id) + " keeps " + std::to_string(open) + " watches for fewer clients");
  }
}

}  // namespace metasrv::sim
