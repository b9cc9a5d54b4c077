#include "sim/checkers/liveness.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "consensus/core.h"
#include "sim/checkers/status_check.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kCore("healing.core");
constexpr io::DrawKind kReturn("healing.return");
constexpr io::DrawKind kKeepDiverged("healing.keep_diverged");
constexpr io::DrawKind kCutOff("healing.cut_off");
constexpr Duration kAskAgain = Duration::Millis(400);

bool IsIn(const std::vector<NodeId>& nodes, NodeId id) {
  return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

// `voters`, and every set that is left of them when some of those that are leaving have gone.
std::vector<NodeSet> AfterRemovals(const NodeSet& voters, const Cluster& cluster) {
  std::vector<NodeSet> sets = {voters};
  for (const NodeId leaving : voters) {
    if (!cluster.Leaving(leaving)) continue;
    for (const NodeSet& set : std::vector(sets)) {
      if (set.size() > 1) sets.push_back(Without(set, leaving));
    }
  }
  return sets;
}

// A window that leaks shuts sooner or later.
bool LeaksWindow(const RaftCore& leader, NodeId peer) {
  const Progress* progress = std::get<Leader>(leader.role()).tracker.Find(peer);
  return progress != nullptr && progress->mode() == Progress::Mode::kReplicate &&
         progress->match_end() == leader.log().end() && !progress->CanSend(1, 1);
}

}  // namespace

Liveness::Liveness(io::World& world, const RunOptions& options, Cluster& cluster, Judges& judges, Workload& workload,
                   Verdict& verdict, Probes& probes)
    : world_(world),
      options_(options),
      cluster_(cluster),
      judges_(judges),
      workload_(workload),
      verdict_(verdict),
      probes_(probes) {}

bool Liveness::IsQuorum(const std::vector<NodeId>& nodes) const {
  for (const Membership& membership : judges_.Memberships()) {
    const auto is_majority = [&](const NodeSet& voters) {
      const auto count = std::ranges::count_if(voters, [&](NodeId id) {
        return IsIn(nodes, id) && !cluster_.WasCopied(id) &&
               (!membership.IsVoter(id) || judges_.CountsNow(membership, id));
      });
      return 2 * static_cast<std::size_t>(count) > voters.size();
    };
    for (const NodeSet& voters : membership.configs) {
      // Removals that were asked for may still be decided, any of them, before the leader misses the dead.
      if (!std::ranges::all_of(AfterRemovals(voters, cluster_), is_majority)) return false;
      // Who has just caught up may be promoted before its silence is noticed, and so may all who have.
      NodeSet promoted = voters;
      for (const NodeId id : membership.nodes) {
        if (!membership.IsVoter(id) && !cluster_.LearnsOnly(id) && !IsIn(nodes, id)) promoted.push_back(id);
      }
      if (!is_majority(promoted)) return false;
    }
  }
  return true;
}

// Nodes whose logs end so that neither is behind in both term and index: elections among them are the hardest.
std::set<NodeId> Liveness::Diverged() const {
  std::set<NodeId> diverged;
  const auto last_of = [&](NodeId id) {
    const DiskLedger* disk = judges_.DiskOf(id);
    const LogIndex end = disk == nullptr ? LogIndex(0) : disk->issued().end();
    if (end == LogIndex(0)) return LogId{};
    const LeaderId leader = disk->issued().LeaderAt(end.Prev()).value_or(LeaderId{});
    return LogId{leader.term, leader.node_id, end.Prev()};
  };
  for (const NodeId a : cluster_.ids()) {
    for (const NodeId b : cluster_.ids()) {
      if (last_of(a).term > last_of(b).term && last_of(a).index < last_of(b).index) diverged.insert({a, b});
    }
  }
  return diverged;
}

void Liveness::ChooseCore() {
  alive_ = cluster_.ids();
  const bool keep_diverged = world_.draws().ChanceAt(kKeepDiverged, 0, 0, 500'000);
  const std::set<NodeId> diverged = keep_diverged ? Diverged() : std::set<NodeId>();
  // Nodes leave in a drawn order as long as the rest is a majority of every voter set that any node believes in. Who is
  // being removed, or never became a member, goes first.
  std::vector<NodeId> order = alive_;
  const auto rank = [&](NodeId id) {
    return std::tuple(!cluster_.Leaving(id), cluster_.EverJoined(id), diverged.contains(id),
                      world_.draws().RawAt(kCore, io::ActorOf(id), 0), id);
  };
  std::sort(order.begin(), order.end(), [&](NodeId a, NodeId b) { return rank(a) < rank(b); });
  for (const NodeId id : order) {
    if (options_.healing_mode() == Healing::kAll) break;
    std::vector<NodeId> rest = alive_;
    std::erase(rest, id);
    if (!rest.empty() && IsQuorum(rest)) alive_ = rest;
  }
  core_ = alive_;
  std::erase_if(core_, [&](NodeId id) { return cluster_.Leaving(id); });
}

void Liveness::Heal() {
  if (options_.power_cut != 0) {
    probes_.Hit(Probe::k_power_cut);
    for (const NodeId id : cluster_.ids()) cluster_.Crash(id);
  }
  ChooseCore();
  SilenceOthers();
  StartSurvivors();
  constexpr std::array kProbeOf = {Probe::k_healed_all, Probe::k_healed_core_dead, Probe::k_healed_core_deaf,
                                   Probe::k_healed_core_mute};
  probes_.Hit(kProbeOf[options_.healing % kProbeOf.size()]);
}

void Liveness::StartSurvivors() {
  const NodeId first = cluster_.ids().front();
  if (options_.power_cut != 0 && options_.join_first != 0 && !IsIn(alive_, first)) probes_.Hit(Probe::k_first_missing);
  for (const NodeId id : alive_) {
    const std::uint64_t late =
        options_.power_cut == 0 ? 0 : world_.draws().BetweenAt(kReturn, io::ActorOf(id), 0, 0, 500);
    late == 0
        ? cluster_.Start(id)
        : (void)world_.After(Duration::Millis(static_cast<std::int64_t>(late)), [this, id] { cluster_.Start(id); });
  }
}

void Liveness::SilenceOthers() {
  for (const NodeId id : cluster_.ids()) {
    if (std::find(alive_.begin(), alive_.end(), id) != alive_.end()) continue;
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

Duration Liveness::Patience() const {
  // Whoever starts may ask a member that hears nothing, twice and for ten seconds each time.
  constexpr Duration kJoiningMax = Duration::Seconds(50);
  Duration patience = Duration::Millis(static_cast<std::int64_t>(options_.heal_ms));
  const bool all_ready = std::ranges::all_of(
      core_, [&](NodeId id) { return cluster_.EverJoined(id) && cluster_.Running(id) && cluster_.Ready(id); });
  if (!all_ready) patience = patience + kJoiningMax;
  // Everybody but the leader may need the whole state, one after the other, and each of them twice.
  const std::uint64_t bytes = 2 * judges_.history().StateBytes() * cluster_.ids().size();
  if (options_.snapshot_rate_bytes == 0) return patience;
  return patience + Duration::Micros(static_cast<std::int64_t>(bytes * 1'000'000 / options_.snapshot_rate_bytes));
}

void Liveness::AskForService(std::function<void()> on_asking) {
  on_asking_ = std::move(on_asking);
  served_writes_.clear();
  served_reads_.clear();
  world_.Cancel(next_ask_);
  Ask();
}

void Liveness::Ask() {
  if (Done() || verdict_.failed()) return;
  on_asking_();
  for (const NodeId id : core_) AskNode(id);
  // The operator cleans up behind leaders that died while a node was joining that nobody can reach.
  for (const NodeId id : alive_) {
    if (cluster_.Running(id)) cluster_.RemovePhantom(id);
  }
  next_ask_ = world_.After(kAskAgain, [this] { Ask(); });
}

void Liveness::AskNode(NodeId id) {
  const std::pair life(id, cluster_.Incarnation(id));
  if (cluster_.Running(id) && !served_writes_.contains(life)) {
    workload_.WriteOnce(id, [this, life] { served_writes_.insert(life); });
  }
  if (cluster_.Running(id) && !served_reads_.contains(life)) {
    workload_.ReadOnce(id, ReadPlan{.keys = {"k/0"}, .lists = {{}}}, [this, life] { served_reads_.insert(life); });
  }
}

std::string Liveness::Missing() const {
  const auto leader = cluster_.Leader();
  if (!leader) return "nobody leads";
  for (const NodeId id : core_) {
    const std::string name = Name(id);
    if (!cluster_.Running(id)) return name + " does not run";
    if (cluster_.Stopping(id)) return name + " is about to stop";
    const std::pair life(id, cluster_.Incarnation(id));
    if (!served_writes_.contains(life)) return name + " serves no write";
    if (!served_reads_.contains(life)) return name + " serves no read";
    if (options_.healing_mode() == Healing::kAll && !cluster_.EverJoined(id)) return name + " has not joined";
    if (cluster_.EverJoined(id) && !cluster_.Ready(id)) return name + " has not finished its start";
  }
  for (const NodeId id : core_) {
    if (judges_.Rotten(id)) return Name(id) + " still holds a damaged state";
    // A node that need not serve may ask to join for as long as it likes.
    const bool may_be_asked = core_ != cluster_.ids();
    if (!may_be_asked && judges_.OwesAnswer(id)) return Name(id) + " does not answer the call of another node";
  }
  const RaftCore& lead = cluster_.Find(*leader)->raft().core();
  if (lead.membership().current().IsJoint()) return "still joint";
  if (!lead.membership().current().IsVoter(*leader)) return Name(*leader) + " leads although it was removed";
  for (const NodeId id : lead.membership().current().nodes) {
    if (!Contains(cluster_.ids(), id)) return Name(id) + ", which does not exist, is still a member";
  }
  for (const NodeId id : cluster_.ids()) {
    if (cluster_.WasCopied(id)) continue;  // its copy may have joined after the removal
    if (cluster_.Left(id) && lead.membership().current().Contains(id)) return Name(id) + " is still a member";
  }
  for (const NodeId id : core_) {
    const RaftCore& core = cluster_.Find(id)->raft().core();
    const Membership& members = lead.membership().current();
    const bool votes = members.IsVoter(id) && judges_.CountsNow(members, id);
    // A copy that asks for the node's place and then ends leaves it a learner, for good if it has no `join`.
    const bool must_vote = cluster_.Ready(id) && !cluster_.LearnsOnly(id) && !cluster_.WasCopied(id);
    if (must_vote && !votes) return Name(id) + " has no vote";
    if (!members.Contains(id)) continue;
    const bool agrees = core.log().last() == lead.log().last() && core.commit_end() == lead.log().end() &&
                        cluster_.ReadableEnd(id) == core.commit_end();
    if (!agrees) return Name(id) + " does not agree with the leader";
    if (LeaksWindow(lead, id)) return "the leader counts entries as on their way that " + Name(id) + " has";
  }
  return "";
}

bool Liveness::Done() const { return Missing().empty(); }

std::string Liveness::Leadership() const {
  const auto leader = cluster_.Leader();
  Term highest;
  for (const NodeId id : core_) {
    if (!cluster_.Running(id)) continue;
    highest = std::max(highest, cluster_.Find(id)->raft().core().hard_state().term);
  }
  return (leader ? Name(*leader) + " leads" : "nobody leads") + std::string(", highest term ") +
         std::to_string(highest.value());
}

void Liveness::BeginQuiet() {
  leadership_ = Leadership();
  const auto end_of = [this](NodeId id) { return cluster_.Find(id)->raft().core().log().end().value(); };
  const auto leader = cluster_.Leader();
  for (const NodeId id : cluster_.ids()) {
    if (!leader || !cluster_.Running(id)) continue;
    missing_entries_ += end_of(*leader) - std::min(end_of(*leader), end_of(id));
  }
  for (const NodeId id : core_) {
    if (const node::Node* node = cluster_.Find(id)) CheckStatus(id, node->status(), *node->LocalState(), verdict_);
  }
  PerhapsCutFromLeader();
}

// Who does not hear the leader finds nobody who hears it and votes all the same.
void Liveness::PerhapsCutFromLeader() {
  const auto leader = cluster_.Leader();
  if (!leader || options_.healing_mode() != Healing::kAll || !world_.draws().ChanceAt(kCutOff, 0, 0, 500'000)) return;
  const NodeSet& voters = cluster_.Find(*leader)->raft().core().membership().current().configs.front();
  const auto other = std::ranges::find_if(voters, [&](NodeId id) { return id != *leader && cluster_.Running(id); });
  // Who is being removed may be down, and a vote all the same.
  const auto running = std::ranges::count_if(voters, [&](NodeId id) { return cluster_.Running(id); });
  if (2 * (static_cast<std::size_t>(running) - 1) <= voters.size()) return;
  probes_.Hit(Probe::k_cut_from_leader);
  cut_ = {*leader, *other};
  cluster_.network().CutBothWays(*leader, *other);
}

void Liveness::EndQuiet() {
  if (cut_) cluster_.network().CutBothWays(cut_->first, cut_->second, false);
  if (const std::string now = Leadership(); now != leadership_) {
    verdict_.NotLive(kSettled,
                     "first: " + leadership_ + "; then: " + now + "; healing: " + ToString(options_.healing_mode()));
  }
}

void Liveness::ReportMissing() {
  const std::string missing = Missing();
  if (missing.empty()) return;
  std::string who;
  for (const NodeId id : core_) who += " " + std::to_string(id.value());
  verdict_.NotLive(kConverges, missing + "; survivors:" + who + "; healing: " + ToString(options_.healing_mode()));
}

std::uint64_t Liveness::QuietMessagesMax() const {
  const std::uint64_t nodes = cluster_.ids().size();
  const std::uint64_t beats = 1000 / options_.heartbeat_ms + 1;
  // Each of these may need a message and an answer of its own.
  return 4 * nodes * nodes * beats + 200 + 2 * missing_entries_;
}

}  // namespace metasrv::sim
