#include "sim/actors/workload/workload.h"

#include <algorithm>
#include <utility>

#include "sim/actors/workload/api_requests.h"
#include "sim/actors/workload/invalid_writes.h"
#include "sim/actors/workload/story.h"
#include "sim/actors/workload/tokens.h"
#include "sim/checkers/truth/histories.h"
#include "sim/model/admission.h"
#include "sim/model/cascades.h"
#include "sm/later_operations.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kThink("client.think");
constexpr io::DrawKind kOperation("client.operation");
constexpr io::DrawActor kExtraClient = 1'000'000;
constexpr std::uint64_t kLullThinkMaxMs = 6;
constexpr std::uint64_t kWritesPerInvalidOne = 20;

}  // namespace

Workload::Workload(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
                   const Roster& roster, Verdict& verdict, Probes& probes, OrdinaryCheck* ordinary)
    : world_(world),
      options_(options),
      cluster_(cluster),
      checkers_(checkers),
      roster_(roster),
      histories_(checkers.histories()),
      verdict_(verdict),
      probes_(probes),
      ordinary_(ordinary),
      maker_(options),
      clients_(options.clients),
      exports_(world, options, cluster, checkers, verdict, probes, BackupClient::Checks::kLines),
      api_(world, cluster.streams(), options) {
  if (options.peer_streams != 0) tools_.emplace(world, options, cluster);
}

void Workload::Start() {
  for (const std::string& feature : sm::LaterOperations()) {
    if (feature == kCascadeSwitch ? UsesCascades(options_) : UsesLaterOperations(options_)) SwitchOn(feature);
  }
  if (UsesCascades(options_) && options_.cascades_off_every_ms != 0) SwitchCascadesOffLater();
  for (std::size_t client = 0; client < clients_.size(); ++client) Think(client);
}

void Workload::SwitchOn(const std::string& feature) {
  constexpr Duration kPause = Duration::Millis(300);
  if (stopped_ || switched_on_.contains(feature)) return;
  if (const auto leader = roster_.Leader()) {
    cluster_.admin().Get(*leader, "/v1/features/set?enable=true&feature=" + feature,
                         [this, leader, feature](const AdminReply& reply) {
                           if (reply.status == 200 && !roster_.IsForeign(*leader)) switched_on_.insert(feature);
                         });
  }
  world_.After(kPause, [this, feature] { SwitchOn(feature); });
}

void Workload::SwitchCascadesOffLater() {
  world_.After(Millis(options_.cascades_off_every_ms), [this] {
    if (stopped_) return;
    SwitchCascadesOffLater();
    const std::string feature(kCascadeSwitch);
    const auto leader = roster_.Leader();
    if (!leader || !switched_on_.contains(feature)) return;
    switched_on_.erase(feature);
    cluster_.admin().Get(*leader, "/v1/features/set?enable=false&feature=" + feature, [](const AdminReply&) {});
    world_.After(Millis(options_.cascades_off_every_ms / 4), [this, feature] { SwitchOn(feature); });
  });
}

void Workload::Think(std::size_t client) {
  if (stopped_) return;
  const std::uint64_t longest = InLull() ? std::min(kLullThinkMaxMs, options_.think_max_ms) : options_.think_max_ms;
  const auto millis = world_.draws().BetweenAt(kThink, client, clients_[client].operations, 0, longest);
  world_.After(Millis(millis), [this, client] {
    if (!stopped_) Ask(client);
  });
}

std::optional<NodeId> Workload::PickNode(Prng& prng) {
  if (InLull() && lull_.node && cluster_.Running(*lull_.node)) return lull_.node;
  std::vector<NodeId> running;
  for (const NodeId id : cluster_.ids()) {
    if (cluster_.Running(id)) running.push_back(id);
  }
  if (running.empty()) return std::nullopt;
  return running[prng.Below(running.size())];
}

void Workload::Ask(std::size_t index) {
  Client& client = clients_[index];
  Prng prng(world_.draws().RawAt(kOperation, index, client.operations++));
  const auto node = PickNode(prng);
  if (!node) return Think(index);
  client.waiting = true;
  const std::uint64_t turn = ++client.turn;
  const auto done = [this, index, turn](bool served) { EndTurn(index, turn, served); };
  if (InLull()) {
    ReadPlan plan = maker_.MakeRead(prng);
    plan.pause_max_ms = 0;
    // Whatever comes of it, the client is not done with a write that it means to repeat.
    SendRead(*node, plan, [done](bool) { done(false); });
  } else if (client.named) {
    WriteAgain(client, *node, done);
  } else {
    switch (maker_.DrawRequest(prng)) {
      case CommandMaker::Request::kRead: SendRead(*node, maker_.MakeRead(prng), done); break;
      case CommandMaker::Request::kExport:
        exports_.Take(*node, [done](const auto& lines) { done(lines.has_value()); });
        break;
      case CommandMaker::Request::kWrite: Write(client, *node, prng, done); break;
    }
  }
  world_.After(Patience(client, prng), [this, index, turn] {
    if (clients_[index].waiting && clients_[index].turn == turn) probes_.Hit(Probe::k_client_gave_up);
    EndTurn(index, turn, false);
  });
}

void Workload::EndTurn(std::size_t index, std::uint64_t turn, bool served) {
  Client& client = clients_[index];
  if (!client.waiting || client.turn != turn) return;
  client.waiting = false;
  if (served || (client.named && client.named->attempts_left == 0)) client.named.reset();
  Think(index);
}

// Sometimes an attempt has hardly begun when the next one is made.
Duration Workload::Patience(const Client& client, Prng& prng) const {
  constexpr std::uint64_t kHastyMax = 20;
  const bool hasty = client.named && prng.Below(4) == 0;
  return Millis(hasty ? prng.Below(kHastyMax) : options_.client_timeout_ms);
}

void Workload::Write(Client& client, NodeId node, Prng& prng, std::function<void(bool)> done) {
  const Oracle::Token token = Begin(true);
  pb::Command command = MakeWrite(prng, token, node);
  if (UsesCascades(options_) && prng.Below(kWritesPerInvalidOne) == 0) MakeWriteInvalid(prng, command);
  if (prng.Below(1'000'000) < options_.named_ppm) {
    command.set_request_id("write-" + std::to_string(token));
    histories_.Name(token, token);
    client.named = {command, token, token, node, options_.repeats_max};
  }
  SendWrite(node, command, token, std::move(done));
}

pb::Command Workload::MakeWrite(Prng& prng, Oracle::Token token, NodeId node) {
  return maker_.MakeWrite(prng, token, cluster_.machine(node).clock().WallNow().value());
}

void Workload::WriteAgain(Client& client, NodeId node, std::function<void(bool)> done) {
  Named& named = *client.named;
  const Oracle::Token token = Begin(true);
  histories_.Name(token, named.first);
  CommandMaker::Retoken(named.command, named.last, token);
  probes_.Hit(Probe::k_write_repeated);
  if (node != named.node) probes_.Hit(Probe::k_write_repeated_elsewhere);
  named.last = token;
  named.node = node;
  --named.attempts_left;
  SendWrite(node, named.command, token, std::move(done));
}

void Workload::SendWrite(NodeId node, const pb::Command& command, Oracle::Token token, std::function<void(bool)> done) {
  SendWrite(RouteTo(node, token, command.request_id().empty()), command, token,
            [done = std::move(done)](const net::CallEnd& /*end*/, bool served) { done(served); });
}

void Workload::SendRead(NodeId node, const ReadPlan& plan, std::function<void(bool)> done) {
  const Oracle::Token token = Begin(false);
  SendRead(RouteTo(node, token, ToCall(token, plan).method == "KvReadV1"), plan, token,
           [done = std::move(done)](const net::CallEnd& /*end*/, bool served) { done(served); });
}

void Workload::FinishRead(Branch& branch, Oracle::Token token, const ReadPlan& plan, const ReadSeen& seen) {
  probes_.Hit(Probe::k_read_served);
  if (plan.pause_max_ms > 0 && seen.applied_end < branch.replicas.history().end()) probes_.Hit(Probe::k_read_streamed);
  for (const auto& [key, record] : seen.gets) {
    maker_.Learn(key, record);
    if (!record && branch.replicas.history().RecordAt(key, seen.applied_end)) probes_.Hit(Probe::k_read_hid_expired);
  }
  for (const ReadSeen::List& list : seen.lists) {
    if (list.limit > 0 && list.items.size() == list.limit) probes_.Hit(Probe::k_list_cut_short);
  }
  histories_.End(token, branch).OnReadDone(token, seen);
  if (world_.trace().detailed()) world_.trace().Describe(DescribeResponse(seen));
}

void Workload::CountWrite(const node::Outcome& result) {
  if (result.ok()) return probes_.Hit(Probe::k_write_acked);
  probes_.Hit(result.reply.error() == pb::FORWARD_UNKNOWN ? Probe::k_write_unknown : Probe::k_write_refused);
}

void Workload::LearnFrom(const node::Outcome& result) {
  if (!result.ok()) return;
  const pb::AppliedState& reply = result.reply.applied();
  const bool branched = reply.has_kv_transaction() ? reply.kv_transaction().has_executed_branch()
                                                   : reply.transaction().execution_path().starts_with("operation");
  if (branched) probes_.Hit(Probe::k_branch_taken);
  for (const std::string& response :
       reply.has_transaction() ? reply.transaction().responses() : reply.kv_transaction().responses()) {
    LearnFrom(sm::ParseRow<meta::TxnOpResponse>(response));
  }
}

void Workload::LearnFrom(const meta::TxnOpResponse& response) {
  if (response.has_get()) {
    probes_.Hit(Probe::k_op_get);
    const meta::TxnGetResponse& get = response.get();
    maker_.Learn(get.key(), get.has_value() ? std::optional(get.value()) : std::nullopt);
  } else if (response.has_put()) {
    const meta::TxnPutResponse& put = response.put();
    probes_.Hit(put.key().starts_with(kSequences) ? Probe::k_op_put_sequential : Probe::k_op_put);
    if (!put.has_current()) probes_.Hit(Probe::k_expired_on_arrival);
    maker_.Learn(put.key(), put.has_current() ? std::optional(put.current()) : std::nullopt);
  } else if (response.has_delete_()) {
    probes_.Hit(Probe::k_op_delete);
    maker_.Learn(response.delete_().key(), std::nullopt);
  } else if (response.has_fetch_increase_u64()) {
    probes_.Hit(Probe::k_op_fetch_increase);
    meta::SeqV record;
    record.set_seq(response.fetch_increase_u64().after_seq());
    record.set_data(std::to_string(response.fetch_increase_u64().after()));
    maker_.Learn(response.fetch_increase_u64().key(), record);
  } else if (response.has_delete_by_prefix()) {
    probes_.Hit(Probe::k_op_delete_by_prefix);
  }
}

void Workload::WriteOnce(NodeId node, std::function<void()> done) {
  Prng prng(world_.draws().RawAt(kOperation, kExtraClient, extra_operations_++));
  const Oracle::Token token = Begin(true);
  pb::Command command = MakeWrite(prng, token, node);
  // A follower redirects a KvTransaction, and this write is for `node` itself. Cascades may be switched off.
  while (command.has_kv_transaction() || NeedsCascadeSwitch(command)) command = MakeWrite(prng, token, node);
  SendWrite(node, command, token, [done = std::move(done)](bool served) {
    if (served) done();
  });
}

void Workload::TransactOnce(NodeId node, const meta::TxnOp& operation, std::function<void()> done) {
  const Oracle::Token token = Begin(true);
  pb::Command command;
  SetToken(token, *command.mutable_transaction()->add_if_then());
  *command.mutable_transaction()->add_if_then() = operation;
  SendWrite(node, command, token, [done = std::move(done)](bool served) {
    if (served) done();
  });
}

void Workload::ReadOnce(NodeId node, const ReadPlan& plan, std::function<void()> done) {
  SendRead(node, plan, [done = std::move(done)](bool served) {
    if (served) done();
  });
}

std::string Workload::FindUnanswered() const {
  return pending_.empty() ? "" : "operation " + std::to_string(pending_.begin()->first) + " has no answer";
}

}  // namespace metasrv::sim
