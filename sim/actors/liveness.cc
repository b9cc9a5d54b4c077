#include "sim/actors/liveness.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "consensus/core.h"
#include "sim/checkers/process/status_check.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kCore("healing.core");
constexpr io::DrawKind kReturn("healing.return");
constexpr io::DrawKind kKeepDiverged("healing.keep_diverged");
constexpr Duration kAskAgain = Duration::Millis(400);

// A window that leaks shuts sooner or later.
bool LeaksWindow(const RaftCore& leader, NodeId peer) {
  const Progress* progress = std::get<Leader>(leader.role()).tracker.Find(peer);
  return progress != nullptr && progress->mode() == Progress::Mode::kReplicate &&
         progress->match_end() == leader.log().end() && !progress->CanSend(1, 1);
}

}  // namespace

Liveness::Liveness(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
                   Operator& operator_in_charge, const Tolerance& tolerance, Workload& workload, Verdict& verdict,
                   Probes& probes)
    : world_(world),
      options_(options),
      cluster_(cluster),
      checkers_(checkers),
      operator_(operator_in_charge),
      tolerance_(tolerance),
      workload_(workload),
      verdict_(verdict),
      probes_(probes) {}

std::vector<NodeId> Liveness::Core() const {
  std::vector<NodeId> machines;
  for (const NodeId node : core_) machines.push_back(roster_.MemberOf(node));
  // The operator has asked to remove every node. The cluster keeps its last voter, which must lead and serve.
  if (const auto leader = truth_.Leader(); leader && core_.empty()) machines.push_back(*leader);
  return machines;
}

NodeSet Liveness::Alive() const {
  NodeSet alive = cluster_.ids();
  std::erase_if(alive, [this](NodeId id) { return Contains(silenced_, id); });
  return alive;
}

std::vector<NodeSet> Liveness::Clones() const {
  std::vector<NodeSet> clones;
  for (const Branch& branch : truth_.histories().all()) {
    if (branch.parent == nullptr) continue;
    NodeSet machines = Alive();
    std::erase_if(machines, [&](NodeId id) { return &truth_.histories().Of(id) != &branch; });
    if (MustRecoverOn(truth_.SituationOf(branch), machines)) clones.push_back(std::move(machines));
  }
  return clones;
}

// Nodes whose logs end so that neither is behind in both term and index: elections among them are the hardest.
std::set<NodeId> Liveness::Diverged() const {
  std::set<NodeId> diverged;
  const auto last_of = [&](NodeId id) {
    const Replica* replica = replicas_.Find(id);
    const LogIndex end = replica == nullptr ? LogIndex(0) : replica->disk.issued().end();
    if (end == LogIndex(0)) return LogId{};
    const LeaderId leader = replica->disk.issued().LeaderAt(end.Prev()).value_or(LeaderId{});
    return LogId{leader.term, leader.node_id, end.Prev()};
  };
  for (const NodeId a : cluster_.ids()) {
    for (const NodeId b : cluster_.ids()) {
      if (last_of(a).term > last_of(b).term && last_of(a).index < last_of(b).index) diverged.insert({a, b});
    }
  }
  return diverged;
}

// Members are silenced in a drawn order, as long as the fault model demands recovery on the rest. Those that are being
// removed, or have not joined, go first. Copies stay.
void Liveness::ChooseCore() {
  const bool keep_diverged = world_.draws().ChanceAt(kKeepDiverged, 0, 0, 500'000);
  const std::set<NodeId> diverged = keep_diverged ? Diverged() : std::set<NodeId>();
  std::vector<NodeId> order = roster_.Members();
  std::ranges::sort(order, {}, [&](NodeId id) {
    return std::tuple(!roster_.Leaving(id), truth_.EverJoined(id), diverged.contains(id),
                      world_.draws().RawAt(kCore, io::ActorOf(id), 0), id);
  });
  const Situation situation = tolerance_.situation();
  for (const NodeId id : order) {
    if (options_.healing_mode() != Healing::kAll && MustRecoverOn(situation, Without(Alive(), id))) {
      silenced_ = With(silenced_, id);
    } else if (!roster_.Leaving(id)) {
      core_ = With(core_, cluster_.NodeOf(id));
    }
  }
}

void Liveness::Heal() {
  if (options_.power_cut != 0) {
    probes_.Hit(Probe::k_power_cut);
    for (const NodeId id : cluster_.ids()) cluster_.Crash(id);
  }
  ChooseCore();
  SilenceOthers();
  StartSurvivors();
  if (silenced_.empty()) operator_.OnAllRepaired();
  constexpr std::array kProbeOf = {Probe::k_healed_all, Probe::k_healed_core_dead, Probe::k_healed_core_deaf,
                                   Probe::k_healed_core_mute};
  probes_.Hit(kProbeOf[options_.healing % kProbeOf.size()]);
}

void Liveness::StartSurvivors() {
  const NodeId first = cluster_.nodes().front();
  if (options_.power_cut != 0 && options_.join_first != 0 && Contains(silenced_, first))
    probes_.Hit(Probe::k_first_missing);
  for (const NodeId id : Alive()) {
    const std::uint64_t late =
        options_.power_cut == 0 ? 0 : world_.draws().BetweenAt(kReturn, io::ActorOf(id), 0, 0, 500);
    late == 0 ? cluster_.Start(id) : (void)world_.After(Millis(late), [this, id] { cluster_.Start(id); });
  }
}

void Liveness::SilenceOthers() {
  for (const NodeId id : silenced_) {
    constexpr std::array kFates = {"", " stays down", " stays deaf", " stays mute"};
    world_.Note(Name(id) + kFates.at(options_.healing));
    switch (options_.healing_mode()) {
      case Healing::kCoreDeaf:
        cluster_.Start(id);
        cluster_.network().MakeDeaf(id);
        break;
      case Healing::kCoreMute:
        cluster_.Start(id);
        cluster_.network().MakeMute(id);
        break;
      case Healing::kAll:
      case Healing::kCoreDead:
      case Healing::kCount:
        cluster_.KeepDown(id);
        cluster_.Crash(id);
        break;
    }
  }
}

void Liveness::AskForService(std::function<void()> on_asking) {
  on_asking_ = std::move(on_asking);
  served_writes_.clear();
  served_reads_.clear();
  Ask();
}

void Liveness::Ask() {
  next_ask_ = world_.After(kAskAgain, [this] { Ask(); });
  if (Missing().empty()) return;
  on_asking_();
  for (const NodeId id : Core()) AskNode(id);
  for (const NodeSet& clone : Clones()) {
    for (const NodeId id : clone) AskNode(id);
  }
  // The operator cleans up behind leaders that died while a node was joining that nobody can reach.
  for (const NodeId id : Alive()) {
    if (cluster_.Running(id)) operator_.RemovePhantom(id);
  }
}

void Liveness::AskNode(NodeId id) {
  const std::pair life(id, cluster_.Incarnation(id));
  if (cluster_.Running(id) && !served_writes_.contains(life)) {
    workload_.WriteOnce(id, [this, life] { served_writes_.insert(life); });
  }
  if (cluster_.Running(id) && !served_reads_.contains(life)) {
    workload_.ReadOnce(id, ReadPlan{.keys = {}, .lists = {{}}}, [this, life] {
      if (truth_.histories().Of(life.first).parent != nullptr) probes_.Hit(Probe::k_clone_served);
      served_reads_.insert(life);
    });
  }
}

bool Liveness::HasServed(NodeId machine) const {
  const std::pair life(machine, cluster_.Incarnation(machine));
  return served_writes_.contains(life) && served_reads_.contains(life);
}

std::string Liveness::MissingService(NodeId id) const {
  if (!cluster_.Running(id)) return " does not run";
  if (cluster_.Stopping(id)) return " is about to stop";
  if (!truth_.histories().InMain(id)) return " belongs to another cluster";
  if (!cluster_.Ready(id)) return " has not finished its start";
  if (!HasServed(id)) return " does not serve a write and a read";
  if (replicas_.IsCorrupt(id)) return " still holds a damaged state";
  // A process that need not serve may ask to join for as long as it likes.
  if (Core() == cluster_.ids() && replicas_.Find(id)->open_calls > 0)
    return " does not answer the call of another node";
  return "";
}

bool Liveness::IsSurplus(NodeId node) const {
  const bool is_declared = options_.declares_size != 0 && node.value() >= cluster_.declared_size();
  return is_declared && Contains(silenced_, roster_.MemberOf(node)) && !cluster_.WasCopied(node);
}

std::string Liveness::MissingMembership(NodeId leader) const {
  const Membership& members = cluster_.Find(leader)->raft().membership();
  if (members.IsJoint()) return "still joint";
  if (!members.IsVoter(cluster_.NodeOf(leader))) return Name(leader) + " leads although it was removed";
  for (const NodeId node : members.nodes) {
    if (!Contains(cluster_.nodes(), node)) return Name(node) + ", which does not exist, is still a member";
    if (roster_.Left(node)) return Name(node) + " is still a member";
    if (IsSurplus(node) && members.IsVoter(node)) return Name(node) + " is beyond the declared size, and still a voter";
  }
  return "";
}

std::string Liveness::MissingAgreement(NodeId leader, NodeId id) const {
  const Raft& lead = cluster_.Find(leader)->raft();
  const Raft& own = cluster_.Find(id)->raft();
  const NodeId node = cluster_.NodeOf(id);
  if (!lead.membership().Contains(node)) return " is no member";
  if (!cluster_.LearnsOnly(id) && !HoldsVote(truth_.DirectoryOf(id), lead.membership())) return " has no vote";
  const bool agrees = own.log().last() == lead.log().last() && own.commit_end() == lead.log().end() &&
                      cluster_.ReadableEnd(id) == own.commit_end();
  if (!agrees) return " does not agree with the leader";
  return LeaksWindow(lead.core(), node) ? " has entries that the leader counts as in flight" : "";
}

// Clients find their nodes in the node table. A record that was written after the fork is of a node that has asked the
// clone to join, and stays if that join is interrupted.
bool Liveness::LeadsToParent(const NodeSet& clone) const {
  const Replicas& replicas = truth_.histories().Of(clone.front()).replicas;
  const Membership members = replicas.Memberships().front();
  if (!members.identity.fork) return false;
  const History& history = replicas.history();
  std::map<NodeId, meta::Node> inherited = history.Nodes();
  for (LogIndex index = std::max(members.identity.fork->entry.index, history.begin()); index < history.end();
       index = index.Next()) {
    const auto& change = history.At(index).reply.node();
    if (!change.has_result() || change.has_prev()) continue;
    std::erase_if(inherited, [&](const auto& record) { return record.second.addr() == change.result().addr(); });
  }
  return std::ranges::any_of(inherited, [&](const auto& record) { return !members.Contains(record.first); });
}

std::string Liveness::Missing() const {
  const auto leader = truth_.Leader();
  if (!leader) return "no node leads";
  for (const NodeId id : Core()) {
    if (const std::string missing = MissingService(id); !missing.empty()) return Name(id) + missing;
  }
  // A voter that is being removed need not serve, but the leader may lose its quorum with it.
  for (const NodeId id : Alive()) {
    const bool is_voter = cluster_.Find(*leader)->raft().membership().IsVoter(cluster_.NodeOf(id));
    if (is_voter && cluster_.Ready(id) && cluster_.Stopping(id)) return Name(id) + " is about to stop";
  }
  if (std::string missing = MissingMembership(*leader); !missing.empty()) return missing;
  for (const NodeId id : Core()) {
    if (const std::string missing = MissingAgreement(*leader, id); !missing.empty()) return Name(id) + missing;
  }
  for (const NodeSet& clone : Clones()) {
    const auto has_served = [this](NodeId id) { return HasServed(id); };
    if (std::ranges::none_of(clone, has_served)) return "the clone of " + Name(clone.front()) + " does not serve";
    if (LeadsToParent(clone)) return "the clone of " + Name(clone.front()) + " has the record of a non-member";
  }
  return "";
}

std::pair<std::optional<NodeId>, Term> Liveness::Leadership() const {
  Term highest;
  for (const NodeId id : Core()) {
    if (cluster_.Running(id)) highest = std::max(highest, cluster_.Find(id)->raft().term());
  }
  return {truth_.Leader(), highest};
}

void Liveness::CheckAtRest() {
  for (const NodeId id : Core()) {
    if (cluster_.Running(id))
      CheckStatus(id, cluster_.Find(id)->status(), cluster_.storage(id).IssuedState(), verdict_);
  }
}

std::string Liveness::FindUnfreedWatchMemory() const {
  for (const NodeId id : Core()) {
    if (!cluster_.Running(id)) continue;
    const node::WatchFigures watches = cluster_.Find(id)->status().watches;
    if (watches.open == 0 && watches.waiting_bytes != 0) return Name(id) + " has no watch, and counts bytes of watches";
  }
  return "";
}

std::uint64_t Liveness::QuietMessagesMax() const {
  const std::uint64_t nodes = cluster_.ids().size();
  const std::uint64_t beats = 1000 / options_.heartbeat_ms + 1;
  return 4 * nodes * nodes * beats + 200;
}

}  // namespace metasrv::sim
