#include "sim/cluster/process/client_port_tap.h"

#include <charconv>
#include <string>

#include "sim/cluster/api_port.h"

namespace metasrv::sim {
namespace {

std::uint64_t OperationOf(const net::ServerCall& call) {
  std::uint64_t number = 0;
  if (const auto header = call.head().Find(kOperationHeader))
    std::from_chars(header->data(), header->data() + header->size(), number);
  return number;
}

}  // namespace

server::CallObserver& ClientPortTap::Observe(server::CallObserver& recorder) {
  recorder_ = &recorder;
  return *this;
}

std::unique_ptr<server::PortObserver> ClientPortTap::Observe(net::Methods& methods, const net::Intake& intake) {
  for (auto& [path, method] : methods.all()) {
    if (!method.answer) continue;
    method.answer = [this, name = path.substr(path.rfind('/') + 1), serve = method.answer](
                        const net::Method::CallRef& call, std::string_view request) {
      if (const std::uint64_t operation = OperationOf(*call); operation != 0)
        world_.OffLoop(
            [&] { observers_.Notify(&ClusterObserver::OnRequest, machine_.node(), operation, name, request); });
      serve(call, request);
    };
  }
  auto port = std::make_unique<PortTap>(observers_, machine_.node(), server::PortName::kClient, intake);
  port_ = port.get();
  return port;
}

server::CallId ClientPortTap::CallStarted(const server::CallStart& start) {
  ++tally_.started;
  tally_.received_bytes += start.request_bytes;
  const std::uint64_t operation = OperationOf(start.call);
  observers_.Notify(&ClusterObserver::OnCallStarted, machine_.node(), operation, server::KindOf(start.name),
                    port_->usage());
  calls_.push_back({recorder_->CallStarted(start), operation, {}});
  return {.name = start.name, .generation = static_cast<std::uint32_t>(calls_.size())};
}

server::CallId ClientPortTap::RecordedId(server::CallId id) const {
  return id.generation == 0 ? id : calls_.at(id.generation - 1).recorded_id;
}

void ClientPortTap::CallEnded(const server::CallOutcome& outcome) {
  ++(outcome.ok ? tally_.succeeded : tally_.failed);
  ++tally_.ended[outcome.kind];
  server::CallOutcome recorded = outcome;
  recorded.id = RecordedId(outcome.id);
  recorder_->CallEnded(recorded);
}

void ClientPortTap::Sent(server::CallId id, std::size_t reply_bytes) {
  observers_.Notify(&ClusterObserver::OnResponseSent, machine_.node(), reply_bytes);
  tally_.sent_bytes += reply_bytes;
  recorder_->Sent(RecordedId(id), reply_bytes);
}

void ClientPortTap::WriteBegan(server::CallId id, const pb::Command& command) {
  calls_.at(id.generation - 1).write_began = machine_.clock().Now();
  recorder_->WriteBegan(RecordedId(id), command);
}

void ClientPortTap::WriteEnded(server::CallId id, const node::Outcome& result) {
  recorder_->WriteEnded(RecordedId(id), result);
  // A node that is destroyed after a crash answers its writes, and no client gets those answers.
  if (!machine_.running()) return;
  const Call& call = calls_.at(id.generation - 1);
  observers_.Notify(&ClusterObserver::OnWriteEnded, machine_.node(),
                    EndedWrite{call.operation, call.write_began, machine_.clock().Now(), result});
}

void ClientPortTap::ReadServed(const net::ServerCall& call, const node::ReadResult& view) {
  on_read_served_();
  world_.OffLoop([&] { observers_.Notify(&ClusterObserver::OnReadServed, machine_.node(), OperationOf(call), view); });
}

void ClientPortTap::ExportBegan(const net::ServerCall& call, bool is_confirmed) {
  world_.OffLoop(
      [&] { observers_.Notify(&ClusterObserver::OnExportBegan, machine_.node(), OperationOf(call), is_confirmed); });
}

std::unique_ptr<server::WatchObserver> ClientPortTap::ObserveWatch(const net::ServerCall& call,
                                                                   const node::WatchSpec& spec,
                                                                   bool has_initial_flush) {
  for (ClusterObserver* observer : observers_.all()) {
    if (auto watch = observer->ObserveWatch(machine_.node(), OperationOf(call), spec, has_initial_flush)) return watch;
  }
  return nullptr;
}

}  // namespace metasrv::sim
