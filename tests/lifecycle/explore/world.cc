#include "tests/lifecycle/explore/world.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/check.h"
#include "lifecycle/admission/open_plan.h"

namespace metasrv::test {
namespace {

using Kind = Action::Kind;
using Reason = lifecycle::Wait::Reason;

constexpr Duration kTickInterval = Duration::Millis(50);
constexpr Duration kGrace = Duration::Millis(600);
// The world is idle after this long without a write. It exceeds any chain of timeouts between two writes.
constexpr Duration kIdleTimeout = Duration::Millis(3000);

// Returns `volume` after an export and an import, which drop the directory ids and the cluster id.
Volume Imported(Volume volume) {
  for (Entry& entry : volume.log) {
    if (entry.kind != EntryKind::kMembership) continue;
    Membership membership = *entry.membership;
    membership.identity = {};
    entry = Entry::OfMembership(entry.id, std::move(membership));
  }
  return {.hard_state = volume.hard_state,
          .log = std::move(volume.log),
          .commit_end = volume.commit_end,
          .imported_term = volume.hard_state.term};
}

// Cuts off the end of the log of `volume` from the first membership in which `node` votes.
void ForgetPromotion(NodeId node, Volume& volume) {
  const auto promotes = [node](const Entry& entry) {
    return entry.kind == EntryKind::kMembership && entry.membership->IsVoter(node);
  };
  volume.log.erase(std::ranges::find_if(volume.log, promotes), volume.log.end());
  volume.commit_end = std::min(volume.commit_end, LogIndex(volume.log.size()));
}

// Executes the plans of PlanOpen, as stores::NodeStores does at a start. No search allows so many repairs that a plan
// refuses one.
void Open(Volume& volume) {
  using lifecycle::OpenPlan;
  lifecycle::DirectoryFacts facts{.has_noted_corruption = std::exchange(volume.has_noted_corruption, false),
                                  .knows_other_voters = !volume.repair.voters.empty(),
                                  .has_log_and_outline = !volume.has_corrupt_log,
                                  .can_replace_state = true,
                                  .can_replace_directory = true};
  while (true) {
    facts.has_fetched_state = volume.has_fetched_state;
    const OpenPlan plan = PlanOpen(facts);
    if (plan == OpenPlan::kAdoptFetchedState) {
      volume.has_fetched_state = volume.has_corrupt_state = false;
    } else if (plan == OpenPlan::kOpen && (volume.has_corrupt_log || volume.has_corrupt_state)) {
      facts.has_failed_to_open = true;
    } else {
      CHECK(plan == OpenPlan::kOpen || plan == OpenPlan::kRefetchState || plan == OpenPlan::kRefill);
      CHECK_EQ(plan == OpenPlan::kRefill, volume.has_corrupt_log);  // only a corrupt log costs a node its vote
      volume.repair.corruption = CorruptionOf(plan, facts);
      return;
    }
  }
}

}  // namespace

World::World(std::size_t nodes, std::size_t spares, Formation formation) : formation_(formation) {
  for (std::size_t address_index = 0; address_index <= spares; ++address_index) {
    for (std::uint64_t node = 1; node <= nodes; ++node) {
      machines_.push_back({NodeId(node), {static_cast<char>('a' + address_index) + std::to_string(node), 1}});
    }
  }
  for (std::size_t i = 0; i < nodes; ++i) {
    machines_[i].volume.emplace();
    if (formation == Formation::kUnformed) continue;
    Start(machines_[i]);
    while (Run()) continue;
  }
  for (std::size_t i = 0; i < nodes && formation == Formation::kArchived; ++i)
    archived_voters_.push_back(machines_[i].address);
  for (std::size_t i = 0; i < nodes && (formation == Formation::kMigrated || formation == Formation::kLagging); ++i)
    Replace(machines_[i], Imported(*machines_[i].volume));
  if (formation == Formation::kLagging) ForgetPromotion(NodeId(nodes), *machines_.front().volume);
}

void World::Start(Machine& machine) {
  using enum lifecycle::StartMode;
  Open(*machine.volume);
  const bool is_uniform = IsUniform(formation_);
  const Incarnation stored = machine.volume->directory ? machine.volume->directory->id : Incarnation(wipe_count_);
  lifecycle::Setup setup{.node = machine.node,
                         .instance_id = MixHash(Hash64(machine.address.host), stored.value()) | 1U,
                         .address = machine.address,
                         .mode = machine.volume->repair.rejoins ? kRejoin
                                 : is_uniform                   ? kIfAllAreEmpty
                                 : machine.node == NodeId(1)    ? kSingle
                                                                : kJoin,
                         .is_first_start = !machine.volume->directory,
                         .has_plain_join = !is_uniform,
                         .bootstrap_delay = kGrace,
                         .grace = kGrace,
                         .timeout = Duration::Seconds(100'000),
                         .repair = machine.volume->repair,
                         .asks_archive = formation_ == Formation::kArchived};
  for (const Machine& other : machines_) {
    const bool is_named =
        is_uniform ? other.node != machine.node && other.address.host[0] == 'a' : other.node < machine.node;
    if (is_named) setup.join.push_back(other.address);
  }
  machine.process = Process::Start(std::move(setup), IoOf(machine));
}

// Kills the process. Packets in flight from it and to it are lost, except that a probe from another node still gets a
// result.
void World::Stop(Machine& machine) {
  machine.process.reset();
  for (Packet& packet : std::exchange(network_, {})) {
    auto* event = std::get_if<lifecycle::Event>(&packet.content);
    auto* probe_ended = event != nullptr ? std::get_if<lifecycle::ProbeEnded>(event) : nullptr;
    const bool is_probe = std::holds_alternative<lifecycle::ProbeRequest>(packet.content);
    if (packet.to == machine.address && (!is_probe || packet.from == packet.to)) continue;
    if (packet.from == machine.address && probe_ended != nullptr) probe_ended->result = std::unexpected("crashed");
    if (packet.from != machine.address || probe_ended != nullptr) network_.push_back(std::move(packet));
  }
}

void World::Replace(Machine& machine, Volume volume) {
  Stop(machine);
  machine = {.node = machine.node, .address = machine.address, .volume = std::move(volume), .may_follow = true};
  ++wipe_count_;
}

std::vector<Endpoint> World::PeersOf(const Machine& machine) const {
  std::vector<Endpoint> peers;
  for (const Machine& other : machines_) {
    if (other.volume && other.node != machine.node) peers.push_back(other.address);
  }
  return peers;
}

Volume World::Corrupted(const Machine& machine) const {
  return {.repair = {.rejoins = true, .keeps_data = true, .voters = PeersOf(machine)}, .has_corrupt_log = true};
}

void World::MarkCorruptOrDiverged(Machine& machine, Kind kind) {
  Stop(machine);
  Volume& volume = *machine.volume;
  volume.repair.voters = PeersOf(machine);
  if (kind == Kind::kDivergenceVerdict) {
    volume.repair.verdict = "diverged";
    return;
  }
  volume.has_fetched_state = false;
  if (kind == Kind::kCorruptState) {
    volume.has_corrupt_state = true;
  } else {
    volume.has_noted_corruption = true;
  }
}

std::optional<std::size_t> World::FreeAddress(NodeId node) const {
  for (std::size_t i = 0; i < machines_.size(); ++i) {
    if (machines_[i].node == node && !machines_[i].volume) return i;
  }
  return std::nullopt;
}

Machine& World::At(const Endpoint& address) { return *std::ranges::find(machines_, address, &Machine::address); }

bool World::Allows(const Action& action) const {
  const Machine& machine = machines_[action.machine];
  const auto runs = [](const Machine& any) { return any.process.has_value(); };
  const std::optional<std::size_t> spare = FreeAddress(machine.node);
  const Reason wait = machine.process ? machine.process->lifecycle().wait().reason : Reason::kNone;
  switch (action.kind) {
    case Kind::kCrash: return runs(machine);
    case Kind::kStopAll: return action.machine == 0 && std::ranges::any_of(machines_, runs);
    case Kind::kWipe: return machine.volume.has_value();
    case Kind::kCorrupt:
    case Kind::kCorruptState:
    case Kind::kNoteCorruption:
    case Kind::kDivergenceVerdict:
    case Kind::kImport: return machine.volume && !machine.volume->log.empty();
    case Kind::kCopy: return machine.volume && spare && !machines_[*spare].is_declared_gone;
    case Kind::kMove: return machine.volume && spare;
    case Kind::kIsolate: return runs(machine) && !machine.is_isolated;
    case Kind::kRestart: return machine.volume && !runs(machine) && !machine.exit;
    case Kind::kHeal: return machine.is_isolated;
    case Kind::kFollowAdvice:
      if (wait == Reason::kNotCounted) return machine.process->lifecycle().wait().peer == machine.address;
      if (wait == Reason::kOtherCluster) return !StartedEmpty(machine.volume->directory->id);  // the import gives way
      return !has_copies_ && (wait == Reason::kNoQuorum || wait == Reason::kLeftBehind);
    case Kind::kRun: break;
  }
  return action.machine == 0;
}

bool World::Perform(const Action& action) {
  Machine& machine = machines_[action.machine];
  switch (action.kind) {
    case Kind::kCrash: Stop(machine); break;
    case Kind::kStopAll: std::ranges::for_each(machines_, [this](Machine& any) { Stop(any); }); break;
    case Kind::kWipe: Replace(machine, {}); break;
    case Kind::kCorrupt: Replace(machine, Corrupted(machine)); break;
    case Kind::kCorruptState:
    case Kind::kNoteCorruption:
    case Kind::kDivergenceVerdict: MarkCorruptOrDiverged(machine, action.kind); break;
    case Kind::kImport: Replace(machine, Imported(*machine.volume)); break;
    case Kind::kCopy:
    case Kind::kMove: {
      Machine& target = machines_[*FreeAddress(machine.node)];
      target.volume = machine.volume;
      target.may_follow = true;
      has_copies_ |= action.kind == Kind::kCopy;
      if (action.kind == Kind::kCopy) break;
      Stop(machine);
      machine = {.node = machine.node, .address = machine.address};
      break;
    }
    case Kind::kIsolate:
    case Kind::kHeal: machine.is_isolated = action.kind == Kind::kIsolate; break;
    case Kind::kRestart: Start(machine); break;
    case Kind::kFollowAdvice: FollowAdvice(machine); break;
    case Kind::kRun: return Run();
  }
  return true;
}

// Restores the archive as a new cluster whose only member is this node.
void World::Restore(Machine& machine) {
  const auto has_data = [](const Machine& any) {
    return any.volume && (!any.volume->log.empty() || any.volume->repair.keeps_data);
  };
  has_restored_beside_data_ |= std::ranges::any_of(machines_, has_data);
  Membership alone = UniformMembership({machine.node});
  alone.identity.cluster = ClusterId(++restore_count_);
  const auto id_at = [&machine](std::uint64_t index) { return LogId{Term(0), machine.node, LogIndex(index)}; };
  Replace(machine, {.log = {Entry::OfMembership(id_at(0), alone),
                            Entry::Normal(id_at(1), RecordCommand(machine.node, machine.address))}});
  Start(machine);
}

void World::FollowAdvice(Machine& machine) {
  const lifecycle::Wait wait = machine.process->lifecycle().wait();
  if (wait.reason == Reason::kNotCounted || wait.reason == Reason::kOtherCluster) return Replace(machine, {});
  machine.may_follow = true;
  if (wait.reason == Reason::kNoQuorum) At(wait.peer).is_declared_gone = true;
  machine.process->Step(lifecycle::Confirmed{}, IoOf(machine));
}

// --- running

bool World::Run() {
  const std::uint64_t write_count = WriteCount();
  for (const Instant end = now_ + kIdleTimeout; now_ < end;) {
    if (network_.empty()) {
      now_ = now_ + kTickInterval;
      for (Machine& machine : machines_) {
        if (machine.process) machine.process->Tick(IoOf(machine));
      }
    } else {
      Packet packet = std::move(network_.front());
      network_.pop_front();
      Deliver(std::move(packet));
    }
    if (ReapExits() || WriteCount() != write_count) return true;
  }
  return false;
}

void World::Deliver(Packet packet) {
  Machine& target = At(packet.to);
  const bool is_cut = packet.from != packet.to && (target.is_isolated || At(packet.from).is_isolated);
  // An event crosses a partition, because the result of a probe must arrive exactly once.
  const bool is_event = std::holds_alternative<lifecycle::Event>(packet.content);
  if (target.process && (!is_cut || is_event)) return target.process->Receive(std::move(packet), IoOf(target));
  if (std::holds_alternative<lifecycle::ProbeRequest>(packet.content)) {
    network_.push_back({packet.to, packet.from, lifecycle::ProbeEnded{packet.to, std::unexpected("no answer")}});
  }
}

bool World::ReapExits() {
  for (Machine& machine : machines_) {
    if (!machine.process || !machine.process->exit()) continue;
    const lifecycle::Failure failure = *machine.process->exit();
    Stop(machine);
    if (failure.reason == ExitReason::kDiscard || failure.reason == ExitReason::kSetAside) {
      io::Repair repair = machine.volume->repair;
      repair.keeps_data |= failure.reason == ExitReason::kSetAside;
      repair.verdict.clear();
      repair.rejoins = true;
      repair.voters.push_back(failure.peer);
      Replace(machine, {.repair = std::move(repair)});
      Start(machine);
    } else if (failure.reason == ExitReason::kReopen) {
      Start(machine);
    } else if (failure.reason == ExitReason::kRestore) {
      Restore(machine);
    } else if (failure.reason == ExitReason::kJoinFailed && formation_ == Formation::kArchived) {
      Start(machine);  // the cluster lost its last volume while this node was joining
    } else {
      machine.exit = failure.reason;
    }
    return true;
  }
  return false;
}

std::uint64_t World::WriteCount() const {
  std::uint64_t count = 0;
  for (const Machine& machine : machines_) count += machine.volume ? machine.volume->write_count : 0;
  return count;
}

// --- inspection

Digest World::digest() const {
  StateDigest digest;
  digest.Add(has_copies_);
  digest.Add(restore_count_);
  for (const Machine& machine : machines_) {
    for (const bool flag : {machine.volume.has_value(), machine.is_isolated, machine.may_follow}) digest.Add(flag);
    digest.Add(machine.is_declared_gone);
    digest.Add(machine.exit);
    digest.Add(machine.process ? std::to_underlying(machine.process->lifecycle().state()) + 1 : 0);
    digest.Add(machine.process && machine.process->raft().leads());
    digest.Add(machine.process ? machine.process->lifecycle().wait().needs_operator() : false);
    if (!machine.volume) continue;
    const Volume& volume = *machine.volume;
    digest.Add(machine.process ? volume.repair.corruption : io::Corruption::kNone);
    for (const bool flag : {volume.repair.rejoins, volume.repair.verdict.empty(), volume.has_corrupt_log,
                            volume.has_corrupt_state, volume.has_noted_corruption, volume.has_fetched_state})
      digest.Add(flag);
    if (!volume.directory) continue;
    const auto& [home, former, pledge, follows, bootstrapped, bound] = machine.volume->directory->record;
    digest.Add(home);
    for (const Incarnation id : {machine.volume->directory->id, former, pledge}) digest.Add(id);
    for (const ClusterId id : {follows, bootstrapped, bound}) digest.Add(id);
    digest.Add(machine.volume->hard_state);
    digest.Add(machine.volume->log);
  }
  return digest.value();
}

std::string World::Describe(const Action& action) const {
  constexpr std::array kNames = {"crash",
                                 "stop all",
                                 "wipe",
                                 "corrupt",
                                 "import",
                                 "copy",
                                 "move",
                                 "isolate",
                                 "corrupt the state of",
                                 "note corruption on",
                                 "convict",
                                 "restart",
                                 "heal",
                                 "follow the advice of",
                                 "run"};
  const bool is_global = action.kind == Kind::kStopAll || action.kind == Kind::kRun;
  return kNames[static_cast<std::size_t>(action.kind)] +
         (is_global ? "" : " " + machines_[action.machine].address.host);
}

std::string World::DescribeMachines() const {
  std::string text;
  for (const Machine& machine : machines_) {
    if (!machine.volume) continue;
    const std::optional<Process>& process = machine.process;
    text += "  " + machine.address.host + ": ";
    text += process ? kStateNames[std::to_underlying(process->lifecycle().state())] : machine.exit ? "exited" : "down";
    if (process && process->raft().leads()) text += " leads " + ToString(process->raft().membership());
    text += " term " + std::to_string(machine.volume->hard_state.term.value()) + " log " +
            std::to_string(machine.volume->log.size());
  }
  return text;
}

}  // namespace metasrv::test
