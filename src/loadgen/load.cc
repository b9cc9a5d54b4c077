#include "loadgen/load.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

#include "client/address.h"
#include "client/tls.h"
#include "io/real/host/process_cpu.h"
#include "loadgen/worker.h"

namespace metasrv::loadgen {
namespace {

using Clock = std::chrono::steady_clock;

constexpr Duration kLateCallPause = Duration::Millis(100);

// Where a connection goes.
struct Target {
  std::string address;
  CallTarget calls;
};

std::expected<io::SocketSecurity, std::string> SecurityOf(const client::Access& access) {
  if (access.tls_ca.empty()) return io::SocketSecurity();
  const auto pems = client::ReadPems(access);
  if (!pems) return std::unexpected(pems.error());
  const auto credentials = io::TlsCredentials::ForClient({pems->cert, pems->key, pems->ca}, "h2");
  if (!credentials) return std::unexpected("TLS: " + credentials.error());
  return io::SocketSecurity{.credentials = [made = *credentials] { return made; }, .server_name = access.tls_domain};
}

std::string DescribeFailure(const client::Failure& failure) {
  return failure.is_login ? client::MessageOf(failure.status) : Describe(failure.status);
}

// One run, from logging in to the figures.
class LoadRun {
 public:
  LoadRun(const LoadOptions& options, const Workload& workload) : options_(options), workload_(workload) {}

  // Logs in through the tools' client, which composite operations go on using. If no node accepts a login, the run
  // takes place and all its operations fail, as with upstream's program. If only some do, there is no run, because its
  // figures would mislead.
  std::expected<void, std::string> LogIn(const Protocol& protocol) {
    const client::SessionOptions session_options{.timeout = options_.timeout,
                                                 .describe = &DescribeFailure,
                                                 .logs_in = protocol.logs_in,
                                                 .shares_connection = false};
    auto security = SecurityOf(session_options.access);
    if (!security) return std::unexpected(security.error());
    security_ = std::move(*security);
    std::set<std::string> failed;
    for (std::uint64_t i = 0; i < options_.connections; ++i) {
      const std::string& address = options_.addresses[i % options_.addresses.size()];
      if (auto valid = client::CheckGrpcAddress(address); !valid)
        return std::unexpected(address + ": " + valid.error());
      if (failed.contains(address)) continue;
      const auto session = std::make_shared<client::MetaClient>(address, session_options);
      if (const auto opened = session->Open(); opened) {
        targets_.push_back({address, {session, options_.timeout}});
      } else {
        failed.insert(address);
        if (!login_error_) login_error_ = address + ": " + opened.error();
      }
    }
    if (login_error_ && !targets_.empty()) return std::unexpected(*login_error_);
    return {};
  }

  std::expected<LoadResult, std::string> Run() {
    if (auto known = ServerCpu(); !known) return std::unexpected(known.error());
    const bool warms_up = options_.warm_up > Duration();
    measuring_ = !warms_up;
    StartThreads();
    if (warms_up) Sleep(options_.warm_up);
    const Duration client_before = io::OwnCpuTime();
    const auto servers_before = ServerCpu();
    const Clock::time_point start = Clock::now();
    measuring_ = true;
    Sleep(options_.run);
    over_ = options_.run.has_value();
    LoadResult result;
    result.elapsed =
        Duration::Micros(std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - start).count());
    result.client_cpu = io::OwnCpuTime() - client_before;
    const auto servers_after = ServerCpu();
    for (std::thread& thread : running_) thread.join();
    for (const auto& state : threads_) Add(*state, result);
    if (!servers_before || !servers_after) return std::unexpected("a process ended while its CPU time was measured");
    for (const auto& [pid, before] : *servers_before) result.server_cpu[pid] = servers_after->at(pid) - before;
    return result;
  }

 private:
  void StartThreads() {
    const std::uint64_t count = workload_.is_composite() ? options_.clients : options_.threads;
    const Clock::time_point start = Clock::now();
    for (std::uint64_t i = 0; i < count; ++i) {
      LoadThread& state = *threads_.emplace_back(std::make_unique<LoadThread>(workload_, measuring_, over_, security_));
      state.network.timeout = options_.timeout;
      state.seed = options_.seed;
      if (options_.rate > 0) state.schedule = Schedule{start, options_.rate, options_.clients};
      if (options_.on_result) {
        state.on_result = [this](std::uint64_t number, const std::string& result) {
          const std::lock_guard lock(mutex_);
          options_.on_result(number, result);
        };
      }
    }
    left_ = count;
    for (std::uint64_t i = 0; i < count; ++i) {
      running_.emplace_back([this, i, count] {
        if (login_error_) {
          ServeWithoutLogin(*threads_[i], (options_.clients - i + count - 1) / count, *login_error_);
        } else {
          workload_.is_composite() ? ServeComposite(i) : Serve(i);
        }
        const std::lock_guard lock(mutex_);
        --left_;
        done_.notify_one();
      });
    }
  }

  // Fails each operation of `workers` workers. No server limits their rate, so a run that ends by time pauses.
  void ServeWithoutLogin(LoadThread& state, std::uint64_t workers, const std::string& error) const {
    for (std::uint64_t number = 0; number < options_.operations && !over_; ++number) {
      for (std::uint64_t i = 0; i < workers; ++i)
        NoteOperation(state, number, Clock::now(), measuring_, std::unexpected(error));
      if (options_.run || !measuring_)
        std::this_thread::sleep_for(std::chrono::microseconds(kPauseAfterError.micros()));
    }
  }

  void ServeComposite(std::uint64_t index) {
    const CallTarget& target = targets_[index % options_.connections].calls;
    RunComposite(*threads_[index], target, index + 1, options_.operations);
  }

  // Worker i uses connection (i - 1) mod connections, and connection c is served by thread c mod threads.
  void Serve(std::uint64_t index) {
    LoadThread& state = *threads_[index];
    std::map<std::uint64_t, Connection> connections;
    std::deque<Worker> workers;
    for (std::uint64_t i = 1; i <= options_.clients; ++i) {
      const std::uint64_t number = (i - 1) % options_.connections;
      if (number % options_.threads != index) continue;
      const Target& target = targets_[number];
      const auto [connection, is_new] = connections.try_emplace(number, state.network, target.address);
      if (is_new) {
        for (const auto& [name, value] : target.calls.client->login().headers)
          connection->second.AddHeader(name, value);
      }
      workers.emplace_back(state, connection->second, i, options_.operations);
    }
    if (workers.empty()) return;
    state.network.loop.Post([&] {
      for (Worker& worker : workers) worker.Start();
      LookForLateCalls(state, workers);
    });
    state.network.loop.Run();
  }

  static void LookForLateCalls(LoadThread& state, std::deque<Worker>& workers) {
    for (Worker& worker : workers) worker.GiveUpIfLate(Clock::now());
    state.network.loop.RunAt(state.network.clock.Now() + kLateCallPause,
                             [&state, &workers] { LookForLateCalls(state, workers); });
  }

  // Waits that long, or, without a time, for the workers; never longer than for the workers.
  void Sleep(std::optional<Duration> time) {
    std::unique_lock lock(mutex_);
    const auto all_done = [this] { return left_ == 0; };
    if (time) {
      done_.wait_for(lock, std::chrono::microseconds(time->micros()), all_done);
    } else {
      done_.wait(lock, all_done);
    }
  }

  static void Add(const LoadThread& state, LoadResult& result) {
    result.succeeded += state.succeeded;
    result.failed += state.failed;
    result.latency.Merge(state.latency);
    if (result.first_error.empty()) result.first_error = state.first_error;
  }

  std::expected<std::map<pid_t, Duration>, std::string> ServerCpu() const {
    std::map<pid_t, Duration> used;
    for (const pid_t pid : options_.pids) {
      const auto time = io::CpuTimeOf(pid);
      if (!time) return std::unexpected("there is no process " + std::to_string(pid));
      used[pid] = *time;
    }
    return used;
  }

  const LoadOptions& options_;
  const Workload& workload_;
  std::vector<Target> targets_;             // by connection
  std::optional<std::string> login_error_;  // of the first login that has failed
  io::SocketSecurity security_;
  std::vector<std::unique_ptr<LoadThread>> threads_;
  std::vector<std::thread> running_;
  std::atomic<bool> measuring_ = false;
  std::atomic<bool> over_ = false;
  std::mutex mutex_;
  std::condition_variable done_;
  std::uint64_t left_ = 0;
};

}  // namespace

std::expected<LoadResult, std::string> RunLoad(const LoadOptions& options, const Protocol& protocol,
                                               const Workload& workload) {
  LoadRun run(options, workload);
  if (auto in = run.LogIn(protocol); !in) return std::unexpected(in.error());
  return run.Run();
}

}  // namespace metasrv::loadgen
