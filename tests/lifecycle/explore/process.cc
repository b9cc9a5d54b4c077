#include "tests/lifecycle/explore/process.h"

#include <utility>

#include "common/check.h"

namespace metasrv::test {
namespace {

constexpr Duration kJoinTimeout = Duration::Seconds(1);

RaftOptions OptionsOf(NodeId node, ClusterId cluster = {}) {
  RaftOptions options;
  options.id = node;
  options.cluster = cluster;
  options.heartbeat_interval = Duration::Millis(100);
  options.election_timeout_min = Duration::Millis(200);
  options.election_timeout_max = Duration::Millis(400);
  options.promise_max = options.election_timeout_min;
  options.promote_timeout = options.farewell_timeout = Duration::Millis(600);
  return options;
}

// Parses a command of RecordCommand. Requires: the node id has one digit.
std::pair<NodeId, Endpoint> ParseRecord(const Entry& entry) {
  return {NodeId(static_cast<std::uint64_t>(entry.payload->front() - '0')), {entry.payload->substr(1), 1}};
}

std::map<NodeId, Endpoint> AddressesIn(const std::vector<Entry>& log) {
  std::map<NodeId, Endpoint> addresses;
  for (const Entry& entry : log) {
    if (entry.kind != EntryKind::kNormal) continue;
    if (const auto [node, address] = ParseRecord(entry); !address.host.empty()) addresses[node] = address;
  }
  return addresses;
}

}  // namespace

std::string RecordCommand(NodeId node, const Endpoint& address) { return std::to_string(node.value()) + address.host; }

Process::Process(const lifecycle::Setup& setup, Raft raft, const lifecycle::Directory& directory, Instant now)
    : setup_(setup),
      raft_(std::move(raft)),
      lifecycle_(setup, directory, raft_, now, Prng(setup.instance_id).Fork("ids")) {}

Process Process::Start(lifecycle::Setup setup, Io io) {
  Volume& volume = io.volume;
  Recovered recovered{.hard_state = volume.hard_state, .log = Log(std::nullopt, volume.log)};
  recovered.committed_end = volume.commit_end;
  for (const Entry& entry : volume.log) {
    if (entry.kind == EntryKind::kMembership) recovered.memberships.push_back(entry);
  }
  const Membership membership = recovered.memberships.empty() ? Membership() : *recovered.memberships.back().membership;
  const std::map<NodeId, Endpoint> addresses = AddressesIn(volume.log);
  lifecycle::Stored stored{.node = setup.node,
                           .is_empty = volume.log.empty() && volume.hard_state.term == Term(0),
                           .has_entries = !volume.log.empty(),
                           .membership = membership,
                           .addresses = addresses};
  if (volume.directory) stored.id = volume.directory->id;
  if (volume.directory) stored.record = volume.directory->record;
  volume.directory = OpenDirectory(stored, setup.address, Prng(setup.instance_id)).directory;
  recovered.incarnation = volume.directory->id;

  Process process(setup,
                  Raft(OptionsOf(setup.node, volume.directory->record.bound), std::move(recovered), io.now,
                       Prng(setup.instance_id)),
                  *volume.directory, io.now);
  process.addresses_ = addresses;
  process.imported_term_ = volume.imported_term;
  process.initial_log_end_ = LogIndex(volume.log.size());
  const io::Corruption corruption = setup.repair.corruption;
  if (corruption == io::Corruption::kState || corruption == io::Corruption::kSuspectState) process.RunOnOutline(io);
  process.Step(lifecycle::DirectoryStored{}, io);
  process.StepRaft(metasrv::Tick{}, io);
  process.Step(lifecycle::Begin{}, io);
  return process;
}

void Process::Tick(Io io) {
  if (io.now >= raft_.next_deadline()) StepRaft(metasrv::Tick{}, io);
  if (io.now >= join_deadline_) Receive({{}, {}, JoinReply{join_number_, {lifecycle::JoinEnded::Result::kRetry}}}, io);
  if (io.now < next_tick_) return;
  next_tick_ = io.now + lifecycle::kProbeInterval;
  Step(lifecycle::Tick{}, io);
  if (raft_.quarantined()) AskForState(io);
  if (!reads_archive_) return;
  using enum lifecycle::ArchiveRead::Result;
  Step(lifecycle::ArchiveRead{io.archived_voters.empty() ? kNoData : kRestorable, "", io.archived_voters}, io);
}

void Process::Receive(Packet packet, Io io) {
  if (auto* raft = std::get_if<RaftPacket>(&packet.content)) return OnRaftPacket(packet.from, std::move(*raft), io);
  if (auto* call = std::get_if<JoinCall>(&packet.content)) return OnJoinCall(std::move(*call), io);
  if (auto* wanted = std::get_if<SnapshotWanted>(&packet.content)) return StepRaft(*wanted, io);
  if (auto* copy = std::get_if<StateCopy>(&packet.content)) return Install(std::move(*copy), io);
  if (auto* event = std::get_if<lifecycle::Event>(&packet.content)) return Step(std::move(*event), io);
  if (auto* probe = std::get_if<lifecycle::ProbeRequest>(&packet.content)) {
    Send(packet.from, lifecycle::ProbeEnded{packet.to, lifecycle_.AnswerTo(*probe, BuildView(io.now))}, io);
    return Step(lifecycle::ProbeReceived{std::move(*probe)}, io);
  }
  const JoinReply& reply = std::get<JoinReply>(packet.content);
  if (reply.number != join_number_ || join_deadline_ == Instant::Never()) return;
  join_deadline_ = Instant::Never();
  Step(reply.ended, io);
}

void Process::Send(const Endpoint& to, decltype(Packet::content) content, Io io) const {
  io.network.push_back({setup_.address, to, std::move(content)});
}

// --- the lifecycle

lifecycle::View Process::BuildView(Instant now) const {
  lifecycle::View view{.raft = raft_, .recorded = node_table_, .imported_term = imported_term_};
  for (const auto& [node, address] : addresses_) {
    const bool is_known = raft_.membership().Contains(node) || node_table_.contains(node) || raft_.leader() == node;
    if (is_known) view.addresses[node] = address;
  }
  for (const auto& [node, at] : last_received_) {
    if (now <= at + OptionsOf(node).election_timeout_min) view.heard.push_back(node);
  }
  view.is_registered = node_table_.contains(setup_.node) && node_table_.at(setup_.node) == setup_.address;
  return view;
}

void Process::Step(lifecycle::Event event, Io io) {
  const lifecycle::View view = BuildView(io.now);
  Execute(lifecycle_.Step(io.now, {view, std::move(event)}), io);
}

void Process::Execute(lifecycle::Output out, Io io) {
  if (out.exit) exit_ = std::move(out.exit);
  reads_archive_ |= out.reads_archive;
  if (out.ends_verdict) io.volume.repair.verdict.clear();
  if (out.has_started) io.volume.repair = {};
  if (const bool abstains = lifecycle_.Abstains(); abstains != abstains_) {
    abstains_ = abstains;
    StepRaft(Abstain{abstains_}, io);
  }
  for (const auto& [node, address] : out.addresses) addresses_[node] = address;
  if (out.store) {
    io.volume.directory = out.store;
    ++io.volume.write_count;
    if (out.store->id != raft_.incarnation()) StepRaft(RenameDisk{out.store->id}, io);
    Send(setup_.address, lifecycle::DirectoryStored{}, io);
  }
  if (out.bootstrap) {
    StepRaft(*out.bootstrap, io);
    Send(setup_.address, lifecycle::Bootstrapped{}, io);
  }
  if (out.fork) {
    std::vector<std::string>& commands = out.fork->input.commands;
    for (const FormerAddress& former : out.fork->input.former) commands.push_back(RecordCommand(former.node, {}));
    for (const auto& member : out.fork->members) commands.push_back(RecordCommand(member.node, member.address));
    StepRaft(std::move(out.fork->input), io);
  }
  for (auto& [address, probe] : out.probes) Send(address, std::move(probe), io);
  if (out.join) {
    join_number_ = MixHash(setup_.instance_id, join_number_);
    join_deadline_ = io.now + kJoinTimeout;
    Send(out.join->first, JoinCall{out.join->second, join_number_}, io);
  }
  if (out.registration != lifecycle::Registration::kNone) Register(out.registration, io);
}

// Only a cluster's first node has to record its own address, and that node is the leader. The address of every other
// node was recorded by its join.
void Process::Register(lifecycle::Registration registration, Io io) {
  if (registration == lifecycle::Registration::kWrite && raft_.leads() && !BuildView(io.now).is_registered) {
    StepRaft(Propose{{{RequestId(++last_request_), RecordCommand(setup_.node, setup_.address)}}}, io);
  }
  Send(setup_.address, lifecycle::RegistrationEnded{}, io);
}

// --- Raft

void Process::OnRaftPacket(const Endpoint& from, RaftPacket packet, Io io) {
  if (packet.to != setup_.node) return;
  const bool leads_or_campaigns =
      std::holds_alternative<AppendRequest>(packet.message) || std::holds_alternative<VoteRequest>(packet.message);
  const lifecycle::Origin origin{packet.from, packet.directory, packet.cluster, leads_or_campaigns};
  if (lifecycle_.IgnoresRaftMessages(raft_) || !lifecycle_.classifier(raft_).Admits(origin)) {
    if (!packet.is_forked) Step(lifecycle::Contacted{from}, io);
    return;
  }
  addresses_[packet.from] = from;
  last_received_[packet.from] = io.now;
  if (lifecycle_.AcceptsMessage(packet.message))
    StepRaft(Received{packet.from, std::move(packet.message), packet.directory}, io);
}

void Process::StepRaft(Input input, Io io) {
  const Output out = raft_.Step(io.now, std::move(input));
  if (const std::optional<Persist>& write = out.persist) {
    Volume& volume = io.volume;
    volume.hard_state = write->hard_state.value_or(volume.hard_state);
    if (write->truncate_from) volume.log.resize(write->truncate_from->value());
    volume.log.insert(volume.log.end(), write->append.begin(), write->append.end());
    volume.commit_end = raft_.commit_end();
    ++volume.write_count;
  }
  for (const Outgoing& outgoing : out.messages) {
    CHECK(cluster() != ClusterId());
    if (!addresses_.contains(outgoing.to)) continue;
    const RaftPacket packet{
        setup_.node,     outgoing.to, raft_.incarnation(), cluster(), lifecycle_.classifier(raft_).is_forked(),
        outgoing.message};
    Send(addresses_.at(outgoing.to), packet, io);
  }
  for (const Entry& entry : out.committed) Apply(entry);
  for (const Proposed& proposed : out.proposed) {
    for (auto& [node, join] : joins_) join.entry = join.request == proposed.id ? proposed.entry : join.entry;
  }
  if (out.persist) StepRaft(Persisted{out.persist->seq}, io);
  for (const SendSnapshot& snapshot : out.send_snapshots) SendState(snapshot.to, io);
  AdvanceJoins(out, io);
}

void Process::Apply(const Entry& entry) {
  if (entry.kind != EntryKind::kNormal) return;
  const auto [node, address] = ParseRecord(entry);
  node_table_.erase(node);
  if (address.host.empty()) return;
  node_table_[node] = address;
  if (entry.id.index >= initial_log_end_) addresses_[node] = address;
}

}  // namespace metasrv::test
