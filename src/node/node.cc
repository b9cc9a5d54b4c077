#include "node/node.h"

#include <optional>
#include <utility>
#include <vector>

#include "node/impl.h"

namespace metasrv::node {
namespace {

// The identity under which the directory runs here. Adds it to `findings.first_writes` unless it is stored already.
void OpenDirectory(const io::LogContents& contents, bool is_empty, const Endpoint& here, Prng random,
                   Findings& findings) {
  Recovered& recovered = findings.disk.recovered;
  const Membership& membership =
      recovered.memberships.empty() ? recovered.state.membership : *recovered.memberships.back().membership;
  const auto [directory, must_store] = lifecycle::OpenDirectory(
      {findings.id, contents.incarnation, contents.record, is_empty, membership, findings.addresses.Find(findings.id)},
      here, random);
  findings.directory = directory;
  recovered.incarnation = directory.id;
  if (!must_store) return;
  io::LogBatch& batch = findings.first_writes.emplace_back();
  batch.node_id = findings.id;
  batch.incarnation = directory.id;
  batch.record = directory.record;
}

std::expected<Findings, io::Error> Inspect(const NodeOptions& options, const Environment& environment) {
  auto meta = ReadStateMeta(environment.state_store);
  if (!meta) return std::unexpected(std::move(meta.error()));
  Findings findings;
  findings.addresses.Reload(environment.state_store);
  StoredLog log(*meta, options.raft.log_cache, [&findings](const Entry& entry) { findings.addresses.Foresee(entry); });
  auto contents = environment.log_store.Visit([&log](Entry entry) { log.Add(std::move(entry)); });
  if (!contents) return std::unexpected(contents.error());
  findings.stored = {contents->hard_state, contents->committed, contents->purged, std::nullopt};
  const bool empty = !contents->hard_state && !contents->purged && log.empty() && !meta->last;
  // A start that failed may have left an id. Nothing was promised under it, so it does not bind.
  findings.id = empty ? options.raft.id : contents->node_id.value_or(options.raft.id);
  auto disk = Recover(*contents, std::move(log), std::move(*meta));
  if (!disk) return std::unexpected(std::move(disk.error()));
  findings.disk = std::move(*disk);
  OpenDirectory(*contents, empty, options.raft_advertise, Prng(environment.random_seed).Fork("disk"), findings);
  findings.stored.reset_later = findings.disk.reset_later;
  if (findings.disk.repair) {
    findings.stored.purged = findings.disk.repair->reset_to;
    findings.first_writes.push_back(*findings.disk.repair);
  }
  return findings;
}

}  // namespace

std::expected<std::unique_ptr<Node>, io::Error> Node::Create(const NodeOptions& options,
                                                             const Environment& environment) {
  auto findings = Inspect(options, environment);
  if (!findings) return std::unexpected(std::move(findings.error()));
  NodeOptions effective = options;
  effective.raft.id = findings->id;
  if (effective.raft.id != options.raft.id) {
    environment.trace.Emit(effective.raft.id, {TraceKind::kWarning, 0, 0,
                                               "the configured id " + std::to_string(options.raft.id.value()) +
                                                   " is ignored: the data directory belongs to node " +
                                                   std::to_string(effective.raft.id.value())});
  }
  return std::unique_ptr<Node>(
      new Node(std::make_unique<Impl>(std::move(effective), environment, std::move(*findings))));
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() { Stop(); }

void Node::Start() { impl_->Start(); }
void Node::Stop() { impl_->Stop({ExitReason::kStopped, "stopped"}); }

void Node::Write(pb::Command command, std::function<void(Outcome)> done) {
  impl_->Write(std::move(command), Forwarder::Reach::kAnywhere, std::move(done));
}

void Node::WriteHere(pb::Command command, std::function<void(Outcome)> done) {
  impl_->Write(std::move(command), Forwarder::Reach::kHere, std::move(done));
}

void Node::Read(std::move_only_function<void(ReadResult)> done) { impl_->Read(std::move(done)); }

void Node::Forward(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done) {
  impl_->Forward(std::move(request), std::move(done));
}

NodeSet Node::UpstreamMembers() const { return impl_->UpstreamMembers(); }
NodeStatus Node::status() const { return impl_->status(); }
std::optional<NodeId> Node::leader() const { return impl_->driver().view().leader; }
const std::map<NodeId, meta::Node>& Node::nodes() const { return impl_->addresses().table(); }
ExportSource Node::Export() const { return impl_->Export(); }
void Node::ReadApplied(LogIndex begin, std::size_t count_max, std::size_t bytes_max, EntriesDone done) {
  impl_->driver().ReadApplied(begin, count_max, bytes_max, std::move(done));
}
void Node::HoldLog(LogIndex first) { impl_->HoldLog(first); }
TransferReply Node::TransferLeadership(std::optional<NodeId> to) { return impl_->TransferLeadership(to); }
void Node::HandOver(std::function<void()> done) { impl_->PrepareStop(std::move(done)); }
std::shared_ptr<const sm::Snapshot> Node::LocalState() const { return impl_->LocalState(); }
std::expected<WatchStart, WatchRefusal> Node::Watch(const WatchSpec& spec, std::shared_ptr<Watcher> watcher) {
  return impl_->watchers().Begin(spec, std::move(watcher));
}
void Node::Unwatch(WatchId id) { impl_->watchers().Forget(id); }
bool Node::IsFeedingWatchers() const { return impl_->watchers().is_feeding(); }

void Node::StopWatches() { impl_->watchers().Stop(); }

void Node::AskMembers(std::function<void(std::vector<MemberReport>)> done) const {
  impl_->operator_calls().AskMembers(std::move(done));
}

void Node::Order(NodeId at, pb::OrderRequest order, std::function<void(std::expected<void, std::string>)> done) {
  impl_->operator_calls().Order(at, std::move(order), std::move(done));
}

void Node::TriggerSnapshot() { impl_->TriggerSnapshot(); }

void Node::ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done) {
  impl_->ForceSingleVoter(std::move(done));
}

void Node::ConfirmMove(const std::function<void(std::expected<void, std::string>)>& done) {
  done(impl_->ConfirmMove());
}

void Node::SetChangeHook(ChangeHook hook) { impl_->SetChangeHook(std::move(hook)); }
void Node::SetInstallHook(InstallHook hook) { impl_->SetInstallHook(std::move(hook)); }

void Node::JoinAndRegister(std::function<void(const std::string& line)> progress,
                           std::function<void(std::expected<void, Exit>)> done) {
  impl_->JoinAndRegister(std::move(progress), std::move(done));
}

void Node::AfterBootstrap(std::function<void()> done) { impl_->AfterBootstrap(std::move(done)); }

const Raft& Node::raft() const { return impl_->driver().raft(); }
NodeId Node::id() const { return impl_->id(); }
ClusterId Node::cluster() const { return impl_->cluster(); }

}  // namespace metasrv::node
