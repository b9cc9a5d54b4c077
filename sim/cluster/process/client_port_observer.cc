#include "sim/cluster/process/client_port_observer.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/checkers/expected_status.h"
#include "sim/checkers/export_check.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/port_check.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

std::optional<std::uint64_t> OperationOf(const net::ServerCall& call) {
  const auto header = call.head().Find(kOperationHeader);
  if (!header) return std::nullopt;
  std::uint64_t number = 0;
  std::from_chars(header->data(), header->data() + header->size(), number);
  return number;
}

}  // namespace

ClientPortObserver::ClientPortObserver(const Context& context, NodeId machine, const server::GrpcPortOptions& options,
                                       std::size_t connections_max, std::function<const node::Node&()> node)
    : context_(context),
      machine_(machine),
      options_(options),
      connections_max_(connections_max),
      node_(std::move(node)) {}

server::CallObserver& ClientPortObserver::Observe(server::CallObserver& recorder) {
  recorder_ = &recorder;
  return *this;
}

std::unique_ptr<server::PortObserver> ClientPortObserver::Observe(net::Methods& methods, const net::Intake& intake) {
  NoteExportCalls(methods);
  NoteStatusCalls(methods);
  const auto check = [this, &intake](const net::ServerSession& session) {
    CheckUnreadAnswers(session, intake, CallBytesMax(), context_.verdict);
  };
  const auto on_connections = [this](std::size_t open) { context_.stop_check.OnClientConnections(open); };
  auto port = std::make_unique<CheckedPort>("the client port of " + Name(machine_), intake, context_.verdict,
                                            CheckedPort::Hooks{check, on_connections});
  port_ = port.get();
  return port;
}

// A stream with room gets a batch, and one more may be in the making. A handshake is not reported as sent.
std::size_t ClientPortObserver::CallBytesMax() const {
  constexpr std::size_t kHandshakeBytes = 256;
  return options_.session.room_bytes + 2 * largest_sent_ + kHandshakeBytes;
}

server::CallId ClientPortObserver::CallStarted(const server::CallStart& start) {
  if (port_->intake().bytes() > options_.intake_bytes || port_->connections() > connections_max_) {
    context_.verdict.Broken(kPortsKeepBudgets, Name(machine_) + " has " + std::to_string(port_->connections()) +
                                                   " connections of clients, and " +
                                                   std::to_string(port_->intake().bytes()) +
                                                   " bytes of their requests");
  }
  ++tally_.started;
  tally_.received_bytes += start.request_bytes;
  return recorder_->CallStarted(start);
}

void ClientPortObserver::CallEnded(const server::CallOutcome& outcome) {
  ++(outcome.ok ? tally_.succeeded : tally_.failed);
  ++tally_.ended[outcome.kind];
  recorder_->CallEnded(outcome);
}

void ClientPortObserver::Sent(server::CallId id, std::size_t reply_bytes) {
  largest_sent_ = std::max(largest_sent_, reply_bytes);
  tally_.sent_bytes += reply_bytes;
  recorder_->Sent(id, reply_bytes);
}

void ClientPortObserver::WriteEnded(server::CallId id, const node::Outcome& result) {
  if (result.ok() && result.entry) context_.stop_check.OnAcknowledged(result.entry->index);
  recorder_->WriteEnded(id, result);
}

void ClientPortObserver::ReadServed(const net::ServerCall& call, const node::ReadResult& view) {
  const auto operation = OperationOf(call);
  if (!operation) return;
  Branch& branch = context_.histories.Of(machine_);
  branch.judges.OnView(machine_, view);
  // The answer from an early view must be that of the state after its lag.
  context_.ledger.reads[*operation] = {view.lag ? view.lag->last.index.Next() : view.applied_end, view.now,
                                       view.lag ? view.lag->last : sm::ReadLastApplied(*view.state),
                                       branch.judges.MayTrustRead(machine_), &branch};
}

void ClientPortObserver::ExportBegan(const net::ServerCall& call, bool is_confirmed) {
  context_.audit.ExpectAllowed("/meta.MetaService/Export");
  if (const auto operation = OperationOf(call)) context_.world.OffLoop([&] { NoteExport(*operation, is_confirmed); });
}

void ClientPortObserver::WatchBegan(const net::ServerCall& call, LogIndex start) {
  if (const auto operation = OperationOf(call)) context_.ledger.watches[*operation] = start;
}

void ClientPortObserver::NoteExport(std::uint64_t operation, bool is_confirmed) {
  const auto call = context_.ledger.export_calls.extract(operation);
  const node::Node& node = node_();
  Branch& branch = context_.histories.Of(machine_);
  if (branch.judges.Rotten(machine_)) return;
  branch.judges.OnExport(machine_, node.Export());
  if (is_confirmed && !call.empty() && call.mapped().branch == &branch) {
    CheckExportCovers(Name(machine_), node.Export(), call.mapped().acknowledged_end, context_.verdict);
  }
  if (context_.verdict.failed()) return;
  context_.ledger.exports.emplace(operation, ApiLedger::Export{{node.Export(), branch.judges.history()}, &branch});
}

void ClientPortObserver::Before(net::Methods& methods, const char* method, Note note) {
  auto& answer = methods.all().at(std::string("/meta.MetaService/") + method).answer;
  answer = [this, note = std::move(note), serve = answer](const net::Method::CallRef& call, std::string_view request) {
    if (const auto operation = OperationOf(*call)) context_.world.OffLoop([&] { note(*operation, request); });
    serve(call, request);
  };
}

void ClientPortObserver::NoteExportCalls(net::Methods& methods) {
  const auto note = [this](std::uint64_t operation, std::string_view /*request*/) {
    const Branch& branch = context_.histories.Of(machine_);
    context_.ledger.export_calls[operation] = {branch.oracle.finished_end(), &branch};
  };
  Before(methods, "Export", note);
  Before(methods, "ExportV1", note);
}

void ClientPortObserver::NoteStatusCalls(net::Methods& methods) {
  Before(methods, "MemberList", [this](std::uint64_t operation, std::string_view /*request*/) {
    context_.ledger.status_answers[operation] = ExpectedMemberList(*node_().LocalState());
  });
  Before(methods, "SnapshotKeysLayout", [this](std::uint64_t operation, std::string_view bytes) {
    meta::KeysLayoutRequest request;
    std::vector<std::string>& messages = context_.ledger.status_answers[operation];
    if (!node_().status().snapshot || !request.ParseFromString(std::string(bytes))) return;
    messages = ExpectedKeysLayout(*node_().LocalState(), request);
  });
}

}  // namespace metasrv::sim
