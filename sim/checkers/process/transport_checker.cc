// Checks production's transport in runs with `peer_streams`: its contract, and the connections of each process.
#include <map>
#include <optional>
#include <string>

#include "net/http2.h"
#include "sim/checkers/process/connection_check.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kConnectionsEnd = {
    "useless connections are closed",
    "A node closes a peer connection that stays silent, and one that it has replaced.", "src/rpc/README.md"};

class TransportChecker final : public ProcessChecker, private PeerObserver {
 public:
  explicit TransportChecker(const Context& context) : ProcessChecker(context) {
    cluster_.peers().observers().Add(*this);
  }

  std::optional<Goal> GoalAtRest() override {
    for (auto& [machine, process] : processes_) process.rest_began = NowOn(machine);
    const auto missing = [this]() -> std::string {
      for (auto& [machine, process] : processes_) {
        if (!process.rest_began) continue;
        if (std::string useless = process.connections.FindUseless(*process.rest_began); !useless.empty())
          return useless;
      }
      return "";
    };
    return Goal{kConnectionsEnd, missing};
  }

 private:
  struct Process {
    ConnectionCheck connections;
    std::map<Endpoint, TransportContract::Link> links = {};
    std::optional<Instant> rest_began = {};
    bool is_stopping = false;  // The transport will not complete its open calls.
  };

  void OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) override {
    if (options_.peer_streams == 0) return;
    processes_.emplace(machine, Process{{machine, options_.peer_calls_max, verdict_}});
  }
  void OnStep(NodeId machine, server::Step step) override {
    if (step == server::Step::kStopNode && processes_.contains(machine)) processes_.at(machine).is_stopping = true;
  }
  void OnDied(NodeId machine, const io::LogContents& /*log*/) override { processes_.erase(machine); }

  void OnBegun(const Connection& connection) override {
    Of(connection.machine).OnBegun(connection, NowOn(connection.machine));
  }
  void OnConnected(const Connection& connection) override { Of(connection.machine).OnConnected(connection); }
  void OnReceived(const Connection& connection) override {
    Of(connection.machine).OnReceived(connection, NowOn(connection.machine));
  }
  void OnClosed(const Connection& connection, io::StreamEnd end) override {
    Of(connection.machine).OnClosed(connection, end, context_.world.event_count());
  }
  void OnReleased(const Connection& connection) override { Of(connection.machine).OnReleased(connection); }
  void OnStreamOpened(NodeId machine) override { Of(machine).OnStreamOpened(++last_stream_); }
  void OnDisconnectHint(NodeId machine, const Endpoint& peer) override {
    Of(machine).OnDisconnectHint(peer, context_.world.event_count());
  }

  void OnMessageQueued(NodeId machine, const Endpoint& to, std::string_view bytes) override {
    const auto [link, is_new] = processes_.at(machine).links.try_emplace(to);
    if (is_new) link->second = contract_.AddLink();
    contract_.OnMessageSent(link->second, bytes);
  }
  void OnMessageSentAhead(std::string_view bytes) override { contract_.OnMessageSentAhead(bytes); }
  void OnMessageArrived(NodeId machine, Id id, std::string_view bytes) override {
    contract_.OnMessageArrived(id, bytes, Of(machine).OnMessage());
  }

  void OnCallBegun(NodeId machine, Id id, const Endpoint& to, std::string_view request) override {
    contract_.OnCallSent(request);
    Of(machine).OnCallBegun(id, to, NowOn(machine));
  }
  // This timer has the deadline of the transport's own, and is set after it. So it fires right after that one, however
  // the clock jumps meanwhile.
  void OnCallAccepted(NodeId machine, Id id, Duration timeout) override {
    Of(machine).OnCallAccepted(id);
    deadlines_[id] = cluster_.machine(machine).loop().RunAt(NowOn(machine) + timeout, [this, machine, id] {
      if (!processes_.at(machine).is_stopping) contract_.OnCallDue(id);
    });
  }
  void OnRequestArrived(Id id, std::string_view request) override { contract_.OnRequestArrived(id, request); }
  void OnReplySent(Id id, std::string_view reply) override { contract_.OnReplySent(id, reply); }
  void OnCallEnded(NodeId machine, Id id, io::CallEnd end, std::string_view text) override {
    if (!contract_.OnCallEnded(id, end, text)) return;
    context_.world.Cancel(deadlines_.extract(id).mapped());
    Of(machine).OnCallEnded(id, end);
  }

  ConnectionCheck& Of(NodeId machine) { return processes_.at(machine).connections; }

  TransportContract contract_{
      options_.peer_queue_bytes,
      options_.peer_window_bytes != 0 ? options_.peer_window_bytes : net::Http2Options().stream_window, verdict_};
  std::map<NodeId, Process> processes_;  // by machine
  std::map<Id, io::TimerId> deadlines_;  // of the open calls
  TransportContract::Stream last_stream_ = 0;
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeTransportChecker(const ProcessChecker::Context& context) {
  return std::make_unique<TransportChecker>(context);
}

}  // namespace metasrv::sim
