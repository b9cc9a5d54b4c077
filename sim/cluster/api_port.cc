#include "sim/cluster/api_port.h"

#include <algorithm>
#include <charconv>

#include "sim/checkers/expected_status.h"
#include "sim/checkers/export_check.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/port_check.h"
#include "sim/cluster/checked_session.h"
#include "sim/cluster/peers/peer_network.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

// So few that they run out.
constexpr std::size_t kConnections = 6;
constexpr std::size_t kFewCalls = 10;

std::size_t IntakeBytesOf(const RunOptions& options) {
  return options.api_memory_bytes != 0 ? options.api_memory_bytes : 4 * ApiMessageBytesMax(options);
}

server::access::GateOptions GateOptionsOf(const RunOptions& options) {
  if (options.peer_secret == 0) return {};
  return {.setup = {.demands_secret = true}, .own_secret = kRaftSecret};
}

net::PortLimits PortLimitsOf(const RunOptions& options) {
  const std::size_t bytes = options.api_memory_bytes;
  return bytes != 0 ? net::PortLimits{bytes, bytes, kFewCalls} : net::PortLimits();
}

std::optional<std::uint64_t> OperationOf(const net::ServerCall& call) {
  const auto header = call.head().Find(kOperationHeader);
  if (!header) return std::nullopt;
  std::uint64_t number = 0;
  std::from_chars(header->data(), header->data() + header->size(), number);
  return number;
}

}  // namespace

server::RequestLimits ApiRequestLimits(const RunOptions& options) {
  return {.key_bytes_max = 200,
          .value_bytes_max = options.api_value_bytes,
          .txn_operations_max = 150,
          .txn_conditions_max = 200,
          .txn_expressions_max = 200,
          .txn_branches_max = 10};
}

std::size_t ApiMessageBytesMax(const RunOptions& options) {
  return (std::size_t{256} << 10U) + options.api_value_bytes;
}

Endpoint ApiEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 9191}; }

class ApiPort::Observer final : public server::CallObserver {
 public:
  Observer(const ApiPort& port, const RunOptions& options, Histories& histories, ApiLedger& ledger)
      : port_(port),
        node_(port.machine_),
        intake_bytes_(IntakeBytesOf(options)),
        histories_(histories),
        ledger_(ledger) {}

  server::CallId CallStarted(const server::CallStart& start) override {
    if (port_.intake_.bytes() <= intake_bytes_ && port_.connections_.open() <= kConnections) return {start.name};
    port_.verdict_.Broken(kPortsKeepBudgets, Name(node_) + " has " + std::to_string(port_.connections_.open()) +
                                                 " connections of clients, and " +
                                                 std::to_string(port_.intake_.bytes()) + " bytes of their requests");
    return {start.name};
  }
  void CallEnded(const server::CallOutcome& /*outcome*/) override {}
  void Sent(server::CallId /*id*/, std::size_t reply_bytes) override {
    largest_sent_ = std::max(largest_sent_, reply_bytes);
  }
  void ItemsSent(server::ItemKind /*kind*/, std::size_t /*count*/) override {}
  void ReadFailed() override {}
  void WriteBegan(server::CallId /*id*/, const pb::Command& /*command*/) override {}
  void WriteEnded(server::CallId /*id*/, const node::Outcome& /*result*/) override {}
  void ReadServed(const net::ServerCall& call, const node::ReadResult& view) override {
    const auto operation = OperationOf(call);
    if (!operation) return;
    Branch& branch = histories_.Of(node_);
    ledger_.reads[*operation] = {view.applied_end, view.now, sm::ReadLastApplied(*view.state),
                                 branch.judges.MayTrustRead(node_), &branch};
  }
  void ExportBegan(const net::ServerCall& call, bool is_confirmed) override {
    if (const auto operation = OperationOf(call)) port_.world_.OffLoop([&] { NoteExport(*operation, is_confirmed); });
  }
  void WatchBegan(const net::ServerCall& call, LogIndex start) override {
    if (const auto operation = OperationOf(call)) ledger_.watches[*operation] = start;
  }

  // A stream with room gets a batch, and one more may be in the making. A handshake is not reported as sent.
  [[nodiscard]] std::size_t CallBytesMax() const {
    constexpr std::size_t kHandshakeBytes = 256;
    return port_.limits_.room_bytes + 2 * largest_sent_ + kHandshakeBytes;
  }

 private:
  void NoteExport(std::uint64_t operation, bool is_confirmed) {
    const auto call = ledger_.export_calls.extract(operation);
    const node::Node& node = port_.context_.node;
    Branch& branch = histories_.Of(node_);
    if (branch.judges.Rotten(node_)) return;
    branch.judges.OnExport(node_, node.Export());
    if (is_confirmed && !call.empty() && call.mapped().branch == &branch) {
      CheckExportCovers(Name(node_), node.Export(), call.mapped().acknowledged_end, port_.verdict_);
    }
    if (port_.verdict_.failed()) return;
    ledger_.exports.emplace(operation, ApiLedger::Export{{node.Export(), branch.judges.history()}, &branch});
  }

  const ApiPort& port_;
  const NodeId node_;
  const std::size_t intake_bytes_;
  Histories& histories_;
  ApiLedger& ledger_;
  std::size_t largest_sent_ = 0;
};

ApiPort::ApiPort(io::World& world, io::SimStreams& streams, io::SimMachine& machine, node::Node& node,
                 io::Aside& apply_thread, const RunOptions& options, Histories& histories, ApiLedger& ledger,
                 Verdict& verdict)
    : world_(world),
      machine_(machine.node()),
      verdict_(verdict),
      gate_(GateOptionsOf(options), machine.clock(), no_audit_),
      observer_(std::make_unique<Observer>(*this, options, histories, ledger)),
      lists_(world, machine.loop().actor()),
      exports_(world, machine.loop().actor()),
      paced_exports_(node.Pace(exports_)),
      context_{node, gate_, *observer_, machine.clock(), lists_, *paced_exports_, apply_thread, options.api_room_bytes},
      api_(context_, {ApiRequestLimits(options), kApiWatchesMax}),
      limits_(WithWindow({.message_bytes_max = ApiMessageBytesMax(options),
                          .streams_max = kApiStreamsMax,
                          .answers_bytes_max = options.api_answers_bytes,
                          .room_bytes = options.api_room_bytes,
                          .resets_max = kApiResetsMax,
                          .frames_max = kApiFramesMax},
                         options.api_window_bytes)),
      intake_(IntakeBytesOf(options), PortLimitsOf(options)) {
  methods_.KeepHeader(kOperationHeader);
  api_.AddTo(methods_);
  NoteExports(histories, ledger);
  NoteStatusCalls(ledger);
  gate_.Guard(server::access::Port::kClient, methods_);
  port_ = std::make_unique<rpc::Port>(
      rpc::PortOptions{kConnections}, streams.Listen(ApiEndpointOf(machine.node()), machine.loop().actor()),
      machine.loop(), machine.clock(), connections_, [this](net::SessionOwner& owner, const std::string& peer) {
        return std::make_unique<CheckedSession>(
            std::make_unique<net::ServerSession>(limits_, methods_, intake_, owner, peer),
            [this](const auto& session) { CheckUnreadAnswers(session, intake_, observer_->CallBytesMax(), verdict_); });
      });
}

ApiPort::~ApiPort() { CheckPortReleased("the client port of " + Name(machine_), intake_, connections_, verdict_); }

void ApiPort::Before(const char* method, std::function<void(std::uint64_t operation, std::string_view request)> note) {
  auto& answer = methods_.all().at(std::string("/meta.MetaService/") + method).answer;
  answer = [this, note = std::move(note), serve = answer](const net::Method::CallRef& call, std::string_view request) {
    if (const auto operation = OperationOf(*call)) world_.OffLoop([&] { note(*operation, request); });
    serve(call, request);
  };
}

void ApiPort::NoteExports(Histories& histories, ApiLedger& ledger) {
  const auto note = [this, &histories, &ledger](std::uint64_t operation, std::string_view /*request*/) {
    const Branch& branch = histories.Of(machine_);
    ledger.export_calls[operation] = {branch.oracle.finished_end(), &branch};
  };
  Before("Export", note);
  Before("ExportV1", note);
}

void ApiPort::NoteStatusCalls(ApiLedger& ledger) {
  Before("MemberList", [this, &ledger](std::uint64_t operation, std::string_view /*request*/) {
    ledger.status_answers[operation] = ExpectedMemberList(*context_.node.LocalState());
  });
  Before("SnapshotKeysLayout", [this, &ledger](std::uint64_t operation, std::string_view bytes) {
    meta::KeysLayoutRequest request;
    std::vector<std::string>& messages = ledger.status_answers[operation];
    if (!context_.node.status().snapshot || !request.ParseFromString(std::string(bytes))) return;
    messages = ExpectedKeysLayout(*context_.node.LocalState(), request);
  });
}

void ApiPort::SayGoodbye(std::function<void()> done) {
  constexpr Duration kCallGrace = Duration::Millis(300);
  port_->Close(kCallGrace, std::move(done));
}

}  // namespace metasrv::sim
