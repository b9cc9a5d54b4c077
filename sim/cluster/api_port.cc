#include "sim/cluster/api_port.h"

#include <charconv>

#include "sim/checkers/histories.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kIntakeBytes = std::size_t{1} << 20U;
constexpr std::size_t kMessageBytes = std::size_t{256} << 10U;
// So few that they run out.
constexpr std::size_t kConnections = 6;

std::optional<std::uint64_t> OperationOf(const net::ServerCall& call) {
  const auto header = call.head().Find(kOperationHeader);
  if (!header) return std::nullopt;
  std::uint64_t number = 0;
  std::from_chars(header->data(), header->data() + header->size(), number);
  return number;
}

}  // namespace

Endpoint ApiEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 9191}; }

class ApiPort::Observer final : public server::CallObserver {
 public:
  Observer(NodeId node, Histories& histories, ApiLedger& ledger)
      : node_(node), histories_(histories), ledger_(ledger) {}

  void CallStarted(std::size_t /*request_bytes*/) override {}
  void CallEnded(const server::CallOutcome& /*outcome*/) override {}
  void Sent(std::size_t /*reply_bytes*/) override {}
  void ItemsSent(server::ItemKind /*kind*/, std::size_t /*count*/) override {}
  void ReadFailed() override {}
  void WriteBegan(const pb::Command& /*command*/) override {}
  void WriteEnded(const node::Outcome& /*result*/) override {}
  void ReadServed(const net::ServerCall& call, const node::ReadResult& view) override {
    const auto operation = OperationOf(call);
    if (!operation) return;
    Branch& branch = histories_.Of(node_);
    ledger_.reads[*operation] = {view.applied_end, view.now, sm::ReadLastApplied(*view.state),
                                 branch.judges.MayTrustRead(node_), &branch};
  }
  void WatchBegan(const net::ServerCall& call, LogIndex start) override {
    if (const auto operation = OperationOf(call)) ledger_.watches[*operation] = start;
  }

 private:
  const NodeId node_;
  Histories& histories_;
  ApiLedger& ledger_;
};

ApiPort::ApiPort(io::World& world, io::SimStreams& streams, io::SimMachine& machine, node::Node& node,
                 io::Aside& apply_thread, const RunOptions& options, Histories& histories, ApiLedger& ledger)
    : gate_({}, machine.clock(), no_audit_),
      observer_(std::make_unique<Observer>(machine.node(), histories, ledger)),
      lists_(world, machine.loop().actor()),
      exports_(world, machine.loop().actor()),
      context_{node, gate_, *observer_, machine.clock(), lists_, exports_, apply_thread, options.api_room_bytes},
      api_(context_),
      limits_{.message_bytes_max = kMessageBytes,
              .streams_max = kApiStreamsMax,
              .answers_bytes_max = options.api_answers_bytes,
              .room_bytes = options.api_room_bytes,
              .resets_max = kApiResetsMax,
              .frames_max = kApiFramesMax},
      intake_(kIntakeBytes) {
  methods_.KeepHeader(kOperationHeader);
  api_.AddTo(methods_);
  gate_.Guard(server::access::Port::kClient, methods_);
  port_ = std::make_unique<rpc::Port>(
      rpc::PortOptions{kConnections}, streams.Listen(ApiEndpointOf(machine.node()), machine.loop().actor()),
      machine.loop(), machine.clock(), connections_, [this](net::SessionOwner& owner, const std::string& peer) {
        return std::make_unique<net::ServerSession>(limits_, methods_, intake_, owner, peer);
      });
}

ApiPort::~ApiPort() = default;

void ApiPort::SayGoodbye(std::function<void()> done) {
  constexpr Duration kCallGrace = Duration::Millis(300);
  port_->Close(kCallGrace, std::move(done));
}

}  // namespace metasrv::sim
