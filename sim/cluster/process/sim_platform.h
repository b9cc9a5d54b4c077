#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>

#include "io/sim/sim_executor.h"
#include "io/sim/sim_machine.h"
#include "io/sim/sim_streams.h"
#include "server/options.h"
#include "server/platform.h"
#include "sim/cluster/archive_site.h"
#include "sim/cluster/peers/observed_connections.h"
#include "sim/cluster/peers/observed_transport.h"
#include "sim/cluster/process/client_port_tap.h"
#include "sim/storage/charged_state_store.h"
#include "sim/storage/storage.h"

namespace metasrv::sim {

// Implements server::Platform for one process on a simulated machine.
class SimPlatform final : public server::Platform {
 public:
  // Everything referenced here outlives the platform.
  struct Context {
    io::World& world;
    const ObserverList<ClusterObserver>& observers;
    Verdict& verdict;
    const RunOptions& options;
    io::SimMachine& machine;
    Storage& storage;
    TraceSink& trace;
    io::SimStreams& client_streams;
    io::SimStreams& admin_streams;
    PeerNetwork& peers;
    ArchiveSite& archive;
    std::function<Duration(server::Lane lane)> on_job;  // returns the extra delay of a background job
    NodeId id;                                          // the node id in the process's configuration
    const std::uint64_t& declared_size;
  };

  // Requires: the machine was just powered on.
  explicit SimPlatform(const Context& context);

  // Returns the transport that the node sends with. Requires: the transport has been created.
  [[nodiscard]] io::Transport& transport();
  [[nodiscard]] std::span<const io::SimExecutor::SlowJob> SlowJobsOf(server::Lane lane) const;
  [[nodiscard]] const ClientPortTap& client_port() const { return client_port_; }

  [[nodiscard]] io::Clock& clock() override { return context_.machine.clock(); }
  [[nodiscard]] io::EventLoop& loop() override { return context_.machine.loop(); }
  [[nodiscard]] io::Executor& lane(server::Lane lane) override;
  [[nodiscard]] Result<std::unique_ptr<io::CpuProfile>> BeginProfile(Duration duration, int frequency) override;
  [[nodiscard]] server::Logger& log() override { return log_; }
  [[nodiscard]] TraceSink& trace() override { return context_.trace; }
  [[nodiscard]] std::uint64_t RandomSeed() override;
  [[nodiscard]] std::expected<server::Stores, server::StartError> OpenStores(std::vector<Endpoint> join,
                                                                             server::StoreEvents events) override;
  [[nodiscard]] Result<server::Dialers> MakeDialers() override;
  [[nodiscard]] Result<archive::Bucket> OpenBucket() override { return context_.archive.Connect(context_.machine); }
  [[nodiscard]] Result<server::BoundPort> Bind(server::PortName port) override;
  [[nodiscard]] Result<std::uint64_t> ReadClusterSize() override { return context_.declared_size; }
  [[nodiscard]] io::Transport& Observe(rpc::PeerTransport& transport) override;
  [[nodiscard]] server::CallObserver& Observe(server::CallObserver& recorder) override {
    return client_port_.Observe(recorder);
  }
  [[nodiscard]] std::unique_ptr<server::PortObserver> Observe(server::PortName port, net::Methods& methods,
                                                              const net::Intake& intake) override;

 private:
  // Runs each job after a short random wait. The job takes no virtual time, because Storage::Open has its own faults.
  class StartupLane final : public io::Executor {
   public:
    StartupLane(io::World& world, io::Actor owner) : world_(world), owner_(owner) {}
    void Run(io::Closure work, io::Closure then) override;

   private:
    io::World& world_;
    const io::Actor owner_;
  };
  // Passes log lines to the observers. It stores nothing, because the trace already records the run.
  class LogTap final : public server::Logger {
   public:
    explicit LogTap(const Context& context) : context_(context) {}
    [[nodiscard]] bool IsEnabled(server::LogLevel /*level*/) const override { return context_.options.debug_log != 0; }

   private:
    void Write(server::LogLevel level, std::string_view message, Where where) override;
    void WriteAudit(server::LogLevel level, std::string_view message, Where where) override;

    const Context& context_;
  };

  [[nodiscard]] io::World& world() const { return context_.world; }
  [[nodiscard]] io::Actor actor() const { return context_.machine.loop().actor(); }

  const Context context_;
  LogTap log_;
  StartupLane startup_;
  std::map<server::Lane, io::SimExecutor> lanes_;
  std::optional<ChargedStateStore> state_;
  ClientPortTap client_port_;
  // These exist only in runs with `peer_streams`.
  std::optional<ObservedConnections> connections_;
  std::unique_ptr<io::Dialer> failing_dialer_;
  std::optional<ObservedTransport> transport_;
};

}  // namespace metasrv::sim
