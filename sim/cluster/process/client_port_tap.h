#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "io/sim/sim_machine.h"
#include "server/platform.h"
#include "sim/cluster/process/port_tap.h"

namespace metasrv::sim {

// Reports the client calls of one server to the cluster's observers, and passes them on to production's recorder.
class ClientPortTap final : public server::CallObserver {
 public:
  // Everything borrowed outlives this.
  ClientPortTap(io::World& world, const ObserverList<ClusterObserver>& observers, io::SimMachine& machine,
                std::function<void()> on_read_served)
      : world_(world), observers_(observers), machine_(machine), on_read_served_(std::move(on_read_served)) {}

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
  // The generation in a call's server::CallId is its index in `calls_` plus one.
  struct Call {
    server::CallId recorded_id;
    std::uint64_t operation = 0;
    Instant write_began;  // by the node's clock
  };

  [[nodiscard]] server::CallId RecordedId(server::CallId id) const;

  io::World& world_;
  const ObserverList<ClusterObserver>& observers_;
  io::SimMachine& machine_;
  const std::function<void()> on_read_served_;
  std::vector<Call> calls_;
  server::CallObserver* recorder_ = nullptr;
  const PortTap* port_ = nullptr;
  Tally tally_;
};

}  // namespace metasrv::sim
