#include "sim/cluster/process/client_port_observer.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/checkers/backups/export_check.h"
#include "sim/checkers/error_check.h"
#include "sim/checkers/process/checked_watch.h"
#include "sim/checkers/process/expected_status.h"
#include "sim/checkers/process/port_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"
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

ClientPortObserver::ClientPortObserver(const Context& context, NodeId machine)
    : context_(context),
      machine_(machine),
      options_(ClientPortOf(context.options)),
      connections_max_(ClientConnectionsMax(context.options)) {}

const node::Node& ClientPortObserver::node() const { return *context_.cluster.Find(machine_); }

server::CallObserver& ClientPortObserver::Observe(server::CallObserver& recorder) {
  recorder_ = &recorder;
  return *this;
}

std::unique_ptr<server::PortObserver> ClientPortObserver::Observe(net::Methods& methods, const net::Intake& intake) {
  HookExportCalls(methods);
  HookStatusCalls(methods);
  const auto check = [this, &intake](const net::ServerSession& session) {
    CheckUnreadAnswers(session, intake, CallBytesMax(), context_.verdict);
  };
  const auto on_connections = [this](std::size_t open) { context_.stop_check.OnClientConnections(open); };
  auto port = std::make_unique<CheckedPort>("the client port of " + Name(machine_), intake, context_.verdict,
                                            CheckedPort::Hooks{check, on_connections});
  port_ = port.get();
  return port;
}

// Returns the most bytes that one call may buffer. A stream below its buffer limit gets one more batch, while another
// may be in preparation. A handshake's reply is not reported to Sent, so it has its own allowance.
std::size_t ClientPortObserver::CallBytesMax() const {
  constexpr std::size_t kHandshakeBytes = 256;
  return options_.session.high_water_bytes + 2 * largest_sent_ + kHandshakeBytes;
}

server::CallId ClientPortObserver::CallStarted(const server::CallStart& start) {
  if (port_->intake().bytes() > options_.intake_bytes ||
      port_->connections() - std::min(port_->connections(), kClientReserve) > connections_max_) {
    context_.verdict.Broken(kPortsKeepBudgets, Name(machine_) + " has " + std::to_string(port_->connections()) +
                                                   " connections of clients, and " +
                                                   std::to_string(port_->intake().bytes()) +
                                                   " bytes of their requests");
  }
  ++tally_.started;
  tally_.received_bytes += start.request_bytes;
  const std::uint64_t operation = OperationOf(start.call).value_or(0);
  if (operation != 0 && server::KindOf(start.name) != server::CallKind::kWrite) {
    Judges& checkers = context_.histories.Of(machine_).checkers;
    arrivals_[operation] = {context_.histories.Epoch(machine_), checkers.Moment(), checkers.read_time().floor()};
  }
  calls_.push_back({recorder_->CallStarted(start), operation, {}});
  return {.name = start.name, .generation = static_cast<std::uint32_t>(calls_.size())};
}

server::CallId ClientPortObserver::RecordedId(server::CallId id) const {
  return id.generation == 0 ? id : calls_.at(id.generation - 1).recorded_id;
}

void ClientPortObserver::CallEnded(const server::CallOutcome& outcome) {
  ++(outcome.ok ? tally_.succeeded : tally_.failed);
  ++tally_.ended[outcome.kind];
  server::CallOutcome recorded = outcome;
  recorded.id = RecordedId(outcome.id);
  recorder_->CallEnded(recorded);
}

void ClientPortObserver::Sent(server::CallId id, std::size_t reply_bytes) {
  largest_sent_ = std::max(largest_sent_, reply_bytes);
  tally_.sent_bytes += reply_bytes;
  recorder_->Sent(RecordedId(id), reply_bytes);
}

void ClientPortObserver::WriteBegan(server::CallId id, const pb::Command& command) {
  calls_.at(id.generation - 1).write_began = context_.cluster.machine(machine_).clock().Now();
  recorder_->WriteBegan(RecordedId(id), command);
}

void ClientPortObserver::WriteEnded(server::CallId id, const node::Outcome& result) {
  if (result.ok() && result.entry) context_.stop_check.OnAcknowledged(result.entry->index);
  recorder_->WriteEnded(RecordedId(id), result);
  // A node that is destroyed after a crash answers its writes, and no client gets those answers.
  if (!context_.cluster.Running(machine_)) return;
  const Call& call = calls_.at(id.generation - 1);
  const Instant now = context_.cluster.machine(machine_).clock().Now();
  CheckWriteWait(machine_, result, now - call.write_began, context_.options, context_.verdict);
  if (result.ok() && result.forwarded_to) context_.probes.Hit(Probe::k_write_forwarded);
  if (!result.entry) return;
  context_.ledger.entries[call.operation] = *result.entry;
  if (!result.forwarded_to)
    context_.cluster.ObserverOf(machine_).OnWritten(machine_, call.write_began, now, result.entry->index);
}

void ClientPortObserver::ReadServed(const net::ServerCall& call, const node::ReadResult& view) {
  context_.world.OffLoop([&] {
    NodeObserver& observer = context_.cluster.ObserverOf(machine_);
    observer.OnView(machine_, view);
    // A disaster run replaces the history's checkers by its own, and then reads are not checked here.
    if (&observer == &context_.histories.Of(machine_).checkers) CheckRead(OperationOf(call).value_or(0), view);
  });
}

void ClientPortObserver::CheckRead(std::uint64_t operation, const node::ReadResult& view) {
  Branch& branch = context_.histories.Of(machine_);
  const bool is_trusted = branch.checkers.MayTrustRead(machine_);
  // A read that skips pending entries (`view.lag`) must give the same answer as the state after those entries.
  context_.ledger.reads[operation] = {view.lag ? view.lag->last.index.Next() : view.applied_end, view.now,
                                      view.lag ? view.lag->last : sm::ReadLastApplied(*view.state), is_trusted,
                                      &branch};
  branch.checkers.ttl_duration().OnLogTime(view.now.value());
  const bool leads = view.leader == context_.cluster.NodeOf(machine_);
  if (!leads) context_.probes.Hit(Probe::k_follower_read);
  const auto arrival = arrivals_.extract(operation);
  if (arrival.empty() || arrival.mapped().epoch != context_.histories.Epoch(machine_)) return;
  branch.checkers.read_time().OnServed(machine_, view.now, arrival.mapped().floor);
  if (is_trusted && leads && context_.options.lease == 0)
    branch.checkers.OnReadServed(machine_, arrival.mapped().moment);
}

void ClientPortObserver::ExportBegan(const net::ServerCall& call, bool is_confirmed) {
  context_.audit.ExpectAllowed("/meta.MetaService/Export");
  if (const auto operation = OperationOf(call))
    context_.world.OffLoop([&] { RecordExpectedExport(*operation, is_confirmed); });
}

std::unique_ptr<server::WatchObserver> ClientPortObserver::ObserveWatch(const net::ServerCall& call,
                                                                        const node::WatchSpec& spec,
                                                                        bool has_initial_flush) {
  if (&context_.cluster.ObserverOf(machine_) != &context_.histories.main().checkers) return nullptr;
  WatchPlan plan{"a watch on " + Name(machine_), spec.range.begin, spec.range.end, spec.filter, has_initial_flush, {}};
  return std::make_unique<CheckedWatch>(context_, machine_, OperationOf(call).value_or(0), std::move(plan));
}

void ClientPortObserver::RecordExpectedExport(std::uint64_t operation, bool is_confirmed) {
  const auto call = context_.ledger.export_calls.extract(operation);
  Branch& branch = context_.histories.Of(machine_);
  if (!branch.checkers.MayTrustRead(machine_)) return;
  context_.probes.Hit(Probe::k_export_checked);
  branch.checkers.OnExport(machine_, node().Export().value());
  if (is_confirmed && !call.empty() && call.mapped().branch == &branch) {
    CheckExportCovers(Name(machine_), node().Export().value(), call.mapped().acknowledged_end, context_.verdict);
  }
  if (context_.verdict.failed()) return;
  context_.ledger.exports.emplace(operation,
                                  ApiLedger::Export{{node().Export().value(), branch.checkers.history()}, &branch});
}

void ClientPortObserver::AddCallHook(net::Methods& methods, const char* method, CallHook hook) {
  auto& answer = methods.all().at(std::string("/meta.MetaService/") + method).answer;
  answer = [this, hook = std::move(hook), serve = answer](const net::Method::CallRef& call, std::string_view request) {
    if (const auto operation = OperationOf(*call)) context_.world.OffLoop([&] { hook(*operation, request); });
    serve(call, request);
  };
}

void ClientPortObserver::HookExportCalls(net::Methods& methods) {
  const auto hook = [this](std::uint64_t operation, std::string_view /*request*/) {
    const Branch& branch = context_.histories.Of(machine_);
    context_.ledger.export_calls[operation] = {branch.oracle.finished_end(), &branch};
  };
  AddCallHook(methods, "Export", hook);
  AddCallHook(methods, "ExportV1", hook);
}

void ClientPortObserver::HookStatusCalls(net::Methods& methods) {
  AddCallHook(methods, "MemberList", [this](std::uint64_t operation, std::string_view /*request*/) {
    context_.ledger.status_answers[operation] = ExpectedMemberList(context_.cluster.storage(machine_).IssuedState());
  });
  AddCallHook(methods, "SnapshotKeysLayout", [this](std::uint64_t operation, std::string_view bytes) {
    meta::KeysLayoutRequest request;
    std::vector<std::string>& messages = context_.ledger.status_answers[operation];
    if (!node().status().snapshot || !request.ParseFromString(std::string(bytes))) return;
    messages = ExpectedKeysLayout(context_.cluster.storage(machine_).IssuedState(), request);
  });
}

}  // namespace metasrv::sim
