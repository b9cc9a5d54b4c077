#include "phase.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "io/real/host/process_cpu.h"

namespace metasrv::loadgen {
namespace {

// Operations beyond this limit wait in the client, and their latency includes that wait.
constexpr std::uint64_t kInFlightMax = 1024;
// Each query node replaces its connection this often.
constexpr Duration kConnectionLifetime = Duration::Seconds(20);
constexpr Duration kDrainMax = Duration::Seconds(10);  // how long the end of a phase waits for operations in flight
constexpr Duration kTick = Duration::Millis(50);       // the polling interval for the end of a phase
constexpr std::uint64_t kFillWriters = 4;

// Generates the operations of a phase and their start times. The sequence is the same for every server.
class Arrivals {
 public:
  struct Arrival {
    Instant due;
    std::size_t kind = 0;  // an index into kOperations
    std::uint64_t node = 0;
    std::uint64_t seed = 0;
  };

  Arrivals(const PhaseOptions& options, Instant start)
      : random_(Prng(options.rate).Fork(options.phase)), nodes_(options.nodes), next_{start} {
    std::uint64_t calls = 0;
    for (const Operation& operation : kOperations) {
      total_weight_ += operation.weight;
      calls += operation.weight * operation.calls;
    }
    mean_gap_micros_ = 1e6 * static_cast<double>(calls) / static_cast<double>(total_weight_ * options.rate);
    Take();
  }

  [[nodiscard]] Instant next_due() const { return next_.due; }

  Arrival Take() {
    const double uniform = static_cast<double>(random_.Next() >> 11U) * 0x1p-53;
    const Duration gap = Duration::Micros(std::llround(-mean_gap_micros_ * std::log1p(-uniform)));
    std::size_t kind = 0;
    for (std::uint64_t draw = random_.Below(total_weight_); draw >= kOperations[kind].weight; ++kind) {
      draw -= kOperations[kind].weight;
    }
    return std::exchange(next_, {next_.due + gap, kind, random_.Below(nodes_), random_.Next()});
  }

 private:
  Prng random_;
  const std::uint64_t nodes_;
  std::uint64_t total_weight_ = 0;
  double mean_gap_micros_ = 0;
  Arrival next_;
};

// Runs one phase on the calling thread: connects the query nodes, starts each operation when it is due, and collects
// the results.
class Phase {
 public:
  explicit Phase(const PhaseOptions& options)
      : options_(options), make_client_(options.clients(network_, options.address)), current_clients_(options.nodes) {}

  PhaseResults Run() {
    Spawn(Connect(), [this](const TaskOutcome& outcome) {
      RecordError(outcome);
      if (outcome) {
        Start();
      } else {
        network_.loop.Post([this] { Close(); });
      }
    });
    network_.loop.Run();
    return results_;
  }

 private:
  [[nodiscard]] Instant Now() const { return network_.clock.Now(); }

  // Connects every query node and starts its watch. The watch keeps that first connection when the node reconnects.
  Task<> Connect() {
    for (std::uint64_t node = 0; node < options_.nodes; ++node) {
      co_await Reconnect(node);
      const std::shared_ptr<Client> client = current_clients_[node];
      Spawn(client->Watch(kOwnersPrefix, results_.watch_events), [this, client](const TaskOutcome& outcome) {
        if (!is_closed_) RecordError(std::unexpected("a watch ended: " + (outcome ? "OK" : outcome.error())));
      });
    }
  }

  Task<> Reconnect(std::uint64_t node) {
    const std::shared_ptr<Client> client = clients_.emplace_back(make_client_());
    co_await client->LogIn();
    current_clients_[node] = client;
  }

  void Start() {
    if (options_.phase != "quiet") bursts_.emplace(options_);
    start_ = Now() + options_.warm_up;
    pause_begin_.fill(start_);
    arrivals_.emplace(options_, Now());
    network_.loop.RunAt(start_, [this] {
      results_.servers_cpu = ServersCpu();
      results_.client_cpu = io::OwnCpuTime();
      EndWhenDue();
    });
    ReconnectInTurn(0);
    Dispatch();
  }

  // Reconnects the query nodes one after the other, evenly spread over kConnectionLifetime.
  void ReconnectInTurn(std::uint64_t node) {
    network_.loop.RunAt(Now() + kConnectionLifetime / static_cast<std::int64_t>(options_.nodes), [this, node] {
      std::erase_if(clients_, [](const auto& client) { return client.use_count() == 1; });
      Spawn(Reconnect(node), [this](const TaskOutcome& outcome) {
        if (!is_closed_) RecordError(outcome);
      });
      ReconnectInTurn((node + 1) % options_.nodes);
    });
  }

  void Dispatch() {
    if (end_) return;
    while (in_flight_ < kInFlightMax && arrivals_->next_due() <= Now()) Begin(arrivals_->Take());
    if (in_flight_ < kInFlightMax) network_.loop.RunAt(arrivals_->next_due(), [this] { Dispatch(); });
    is_blocked_ = in_flight_ >= kInFlightMax;
  }

  void Begin(const Arrivals::Arrival& arrival) {
    ++in_flight_;
    if (pending_[arrival.kind]++ == 0) pause_begin_[arrival.kind] = std::max(pause_begin_[arrival.kind], arrival.due);
    const std::shared_ptr<Client> client = current_clients_[arrival.node];
    Spawn(kOperations[arrival.kind].run({client->kv(), options_.state, arrival.node, arrival.seed}),
          [this, arrival, client](const TaskOutcome& outcome) { OnEnded(arrival, outcome); });
  }

  void OnEnded(const Arrivals::Arrival& arrival, const TaskOutcome& outcome) {
    --in_flight_;
    if (is_blocked_) {
      is_blocked_ = false;
      network_.loop.Post([this] { Dispatch(); });
    }
    if (!end_) RecordPause(arrival.kind);
    --pending_[arrival.kind];
    RecordError(outcome);
    if (arrival.due < start_) return;
    ++(outcome ? results_.operations[arrival.kind].succeeded : results_.operations[arrival.kind].failed);
    RecordLatency(arrival);
  }

  void RecordLatency(const Arrivals::Arrival& arrival) {
    results_.operations[arrival.kind].latency.Record(static_cast<std::uint64_t>((Now() - arrival.due).micros()) * 1000);
  }

  void RecordPause(std::size_t kind) {
    if (pending_[kind] == 0) return;
    const Instant now = std::max(Now(), start_);
    Duration& longest = results_.operations[kind].longest_pause;
    longest = std::max(longest, now - pause_begin_[kind]);
    pause_begin_[kind] = now;
  }

  void RecordError(const TaskOutcome& outcome) {
    if (!outcome && results_.first_error.empty()) results_.first_error = outcome.error();
  }

  void EndWhenDue() {
    const bool awaits_burst = bursts_ && !bursts_->has_ended_once();
    if (Now() - start_ >= (awaits_burst ? options_.length_max : options_.length)) return End();
    network_.loop.RunAt(Now() + kTick, [this] { EndWhenDue(); });
  }

  void End() {
    Dispatch();
    end_ = Now();
    results_.length = *end_ - start_;
    results_.servers_cpu = ServersCpu() - results_.servers_cpu;
    results_.client_cpu = io::OwnCpuTime() - results_.client_cpu;
    for (std::size_t kind = 0; kind < kOperationCount; ++kind) RecordPause(kind);
    while (is_blocked_ && arrivals_->next_due() < *end_) {
      const Arrivals::Arrival arrival = arrivals_->Take();
      if (arrival.due < start_) continue;
      ++results_.operations[arrival.kind].unsent;
      RecordLatency(arrival);
    }
    Drain();
  }

  void Drain() {
    if (in_flight_ == 0 || Now() >= *end_ + kDrainMax) return Close();
    network_.loop.RunAt(Now() + kTick, [this] { Drain(); });
  }

  void Close() {
    is_closed_ = true;
    for (const auto& client : clients_) client->Close();
    if (bursts_) results_.bursts = bursts_->Stop();
    network_.loop.Stop();
  }

  [[nodiscard]] Duration ServersCpu() const {
    Duration sum;
    for (const pid_t pid : options_.pids) sum = sum + io::CpuTimeOf(pid).value_or(Duration());
    return sum;
  }

  const PhaseOptions& options_;
  Network network_{io::SocketSecurity()};
  const ClientFactory make_client_;
  std::vector<std::shared_ptr<Client>> clients_;          // all open clients; a task shares ownership of its client
  std::vector<std::shared_ptr<Client>> current_clients_;  // the newest client of each query node
  std::optional<Arrivals> arrivals_;
  std::optional<Bursts> bursts_;
  Instant start_;  // the end of the warm-up, when the measurement starts
  std::optional<Instant> end_;
  std::array<Instant, kOperationCount> pause_begin_;      // by kind: since when no pending operation has ended
  std::array<std::uint64_t, kOperationCount> pending_{};  // by kind: the operations in flight
  std::uint64_t in_flight_ = 0;
  bool is_blocked_ = false;  // dispatching has stopped because kInFlightMax is reached
  bool is_closed_ = false;
  PhaseResults results_;
};

Task<> FillSteps(Client& client, const State& state, std::uint64_t& next_step) {
  co_await client.LogIn();
  while (next_step < state.FillSteps()) {
    Txn txn = state.FillStep(next_step++);
    co_await client.kv().Commit(std::move(txn));
  }
}

}  // namespace

PhaseResults RunPhase(const PhaseOptions& options) { return Phase(options).Run(); }

TaskOutcome Fill(const PhaseOptions& options) {
  Network network{io::SocketSecurity()};
  const ClientFactory make_client = options.clients(network, options.address);
  std::vector<std::shared_ptr<Client>> clients;
  std::uint64_t next_step = 0;
  std::uint64_t writers = kFillWriters;
  TaskOutcome result;
  while (clients.size() < kFillWriters) {
    Spawn(FillSteps(*clients.emplace_back(make_client()), options.state, next_step), [&](const TaskOutcome& outcome) {
      if (result) result = outcome;
      if (--writers == 0) network.loop.Stop();
    });
  }
  network.loop.Run();
  return result;
}

}  // namespace metasrv::loadgen
