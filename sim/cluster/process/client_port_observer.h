#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "io/sim/world.h"
#include "server/options.h"
#include "server/platform.h"
#include "sim/base/probes.h"
#include "sim/checkers/invariants/read_time.h"
#include "sim/checkers/process/audit_check.h"
#include "sim/checkers/process/stop_check.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/process/checked_port.h"

namespace metasrv::sim {

class Cluster;

// Reports the client calls of one server to the checkers, and passes them on to production's recorder.
class ClientPortObserver final : public server::CallObserver {
 public:
  // Everything referenced here outlives the observer.
  struct Context {
    io::World& world;
    const RunOptions& options;
    Cluster& cluster;
    Histories& histories;
    ApiLedger& ledger;
    Verdict& verdict;
    Probes& probes;
    AuditCheck& audit;
    StopCheck& stop_check;
  };

  ClientPortObserver(const Context& context, NodeId machine);

  // These implement the overloads of server::Platform::Observe for the client port.
  [[nodiscard]] server::CallObserver& Observe(server::CallObserver& recorder);
  [[nodiscard]] std::unique_ptr<server::PortObserver> Observe(net::Methods& methods, const net::Intake& intake);

  // Counters of the calls that this process has served.
  struct Tally {
    std::uint64_t started = 0;
    std::uint64_t succeeded = 0;
    std::uint64_t failed = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t failed_reads = 0;
    std::map<server::CallKind, std::uint64_t> ended;
    std::map<server::ItemKind, std::uint64_t> items;
  };
  [[nodiscard]] const Tally& tally() const { return tally_; }

  server::CallId CallStarted(const server::CallStart& start) override;
  void KeysRead(server::CallId id, server::CallName name, std::span<const std::string> keys) override {
    recorder_->KeysRead(RecordedId(id), name, keys);
  }
  void CallEnded(const server::CallOutcome& outcome) override;
  void Sent(server::CallId id, std::size_t reply_bytes) override;
  void ItemsSent(server::ItemKind kind, std::size_t count) override {
    tally_.items[kind] += count;
    recorder_->ItemsSent(kind, count);
  }
  void ReadFailed() override {
    ++tally_.failed_reads;
    recorder_->ReadFailed();
  }
  void WriteBegan(server::CallId id, const pb::Command& command) override;
  void WriteEnded(server::CallId id, const node::Outcome& result) override;
  void ReadServed(const net::ServerCall& call, const node::ReadResult& view) override;
  void ExportBegan(const net::ServerCall& call, bool is_confirmed) override;
  [[nodiscard]] std::unique_ptr<server::WatchObserver> ObserveWatch(const net::ServerCall& call,
                                                                    const node::WatchSpec& spec,
                                                                    bool has_initial_flush) override;

 private:
  using CallHook = std::function<void(std::uint64_t operation, std::string_view request)>;
  // The generation in a call's server::CallId is its index in `calls_` plus one.
  struct Call {
    server::CallId recorded_id;
    std::uint64_t operation = 0;
    Instant write_began;  // by the node's clock
  };
  // What the checkers knew when a call arrived.
  struct Arrival {
    std::size_t epoch = 0;
    std::uint64_t moment = 0;
    ReadTime::Floor floor;
  };

  [[nodiscard]] server::CallId RecordedId(server::CallId id) const;
  void CheckRead(std::uint64_t operation, const node::ReadResult& view);
  [[nodiscard]] const node::Node& node() const;

  // Runs `hook` with the operation number and the request of each call of `method`, right before the node serves it.
  void AddCallHook(net::Methods& methods, const char* method, CallHook hook);
  void HookExportCalls(net::Methods& methods);
  void HookStatusCalls(net::Methods& methods);
  void RecordExpectedExport(std::uint64_t operation, bool is_confirmed);
  [[nodiscard]] std::size_t CallBytesMax() const;

  const Context context_;
  const NodeId machine_;
  const server::GrpcPortOptions options_;
  const std::size_t connections_max_;
  std::vector<Call> calls_;
  std::map<std::uint64_t, Arrival> arrivals_;  // by operation
  server::CallObserver* recorder_ = nullptr;
  const CheckedPort* port_ = nullptr;
  std::size_t largest_sent_ = 0;  // the size of the largest reply so far, in bytes
  Tally tally_;
};

}  // namespace metasrv::sim
