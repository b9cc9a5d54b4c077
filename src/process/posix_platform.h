#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "config/config.h"
#include "config/memory_budget.h"
#include "io/event_loop.h"
#include "io/mutex.h"
#include "io/real/daemon/resource_usage.h"
#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/file_work.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/thread_executor.h"
#include "lifecycle/base/exit_reason.h"
#include "process/credential_watch.h"
#include "process/network.h"
#include "server/platform.h"

namespace metasrv {

// Wraps an event loop, and holds back all posted tasks until Release is called.
class HeldLoop final : public io::EventLoop {
 public:
  // `loop` must outlive this object.
  explicit HeldLoop(io::EventLoop& loop) : loop_(loop) {}

  void Release() {
    const io::MutexLock lock(mutex_);
    is_held_ = false;
    for (io::Closure& task : std::exchange(held_, {})) loop_.Post(std::move(task));
  }

  void Post(io::Closure task) override {
    if (const io::MutexLock lock(mutex_); is_held_) return held_.push_back(std::move(task));
    loop_.Post(std::move(task));
  }
  io::TimerId RunAt(Instant at, io::Closure task) override { return loop_.RunAt(at, std::move(task)); }
  void Cancel(io::TimerId timer) override { loop_.Cancel(timer); }

 private:
  io::EventLoop& loop_;
  io::Mutex mutex_;
  bool is_held_ ABSL_GUARDED_BY(mutex_) = true;
  std::vector<io::Closure> held_ ABSL_GUARDED_BY(mutex_);
};

// The production Platform of databend-meta. It uses epoll, threads, sockets with TLS, RocksDB, and spdlog.
class PosixPlatform final : public server::Platform {
 public:
  // All references must outlive this object.
  PosixPlatform(const config::Config& config, const config::MemoryPlan& memory, AdminSockets& admin_sockets,
                CredentialWatch& credentials);

  // Records `corruption` in this node's data directory, as stores::NoteCorruption does. Returns the text with the
  // remedy appended.
  [[nodiscard]] std::string NoteCorruption(const std::string& corruption) const;

  // Stops the background threads. Returns false if one of them hangs; the process must then exit without destroying the
  // server or this object. Requires: the event loop has stopped.
  [[nodiscard]] bool StopLanes();

  [[nodiscard]] io::Clock& clock() override { return clock_; }
  [[nodiscard]] io::EpollLoop& loop() override { return loop_; }
  [[nodiscard]] io::Executor& lane(server::Lane lane) override;
  [[nodiscard]] server::Logger& log() override;
  [[nodiscard]] TraceSink& trace() override { return *trace_; }
  [[nodiscard]] std::uint64_t RandomSeed() override;
  [[nodiscard]] std::expected<server::Stores, server::StartError> OpenStores(std::vector<Endpoint> join,
                                                                             server::StoreEvents events) override;
  [[nodiscard]] Result<server::Dialers> MakeDialers() override { return network_.MakeDialers(); }
  [[nodiscard]] Result<archive::Bucket> OpenBucket() override;
  [[nodiscard]] Result<server::BoundPort> Bind(server::PortName port) override { return network_.Bind(port); }
  [[nodiscard]] std::vector<std::string> ReloadProblems() override;
  [[nodiscard]] std::vector<std::string> RecentLog() override;
  [[nodiscard]] std::vector<server::access::CertificateExpiry> Certificates() override {
    return network_.Certificates();
  }
  [[nodiscard]] io::ProcessUsage MeasureProcess() override { return io::ReadProcessUsage(); }
  [[nodiscard]] DurationTotals MeasureLoop() override { return loop_.turns().Totals(); }
  [[nodiscard]] std::optional<CommitDelay> RecentFileWork(Duration span) override { return io::FileWork::Within(span); }
  [[nodiscard]] Result<std::unique_ptr<io::CpuProfile>> BeginProfile(Duration duration, int frequency) override;
  [[nodiscard]] Result<std::uint64_t> ReadClusterSize() override;

 private:
  [[nodiscard]] stores::Backend Backend(const std::function<void(server::Phase)>& on_phase) const;
  [[noreturn]] void ExitAfterBadRead(const io::Error& error) const;
  [[nodiscard]] std::unexpected<std::string> DirectoryError(const io::Error& error) const;

  const config::Config& config_;
  const config::MemoryPlan& memory_;
  CredentialWatch& credentials_;
  io::OsClock clock_;
  io::EpollLoop loop_{clock_};
  // The stores post to this loop, which holds their tasks back until the recovery has finished reading them.
  HeldLoop store_loop_{loop_};
  const std::unique_ptr<TraceSink> trace_;
  Network network_;
  std::unique_ptr<stores::NodeStores> stores_;
  std::unique_ptr<io::ObjectStore> bucket_;
  std::map<server::Lane, io::ThreadExecutor> lanes_;
};

}  // namespace metasrv
