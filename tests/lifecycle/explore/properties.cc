#include "tests/lifecycle/explore/properties.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace metasrv::test {
namespace {

std::optional<std::string> CheckVoters(const World& world) {
  std::set<std::tuple<ClusterId, NodeId, Incarnation>> counted;
  for (const Machine& machine : world.machines()) {
    if (!machine.process) continue;
    if (!counted.emplace(machine.process->cluster(), machine.node, machine.process->raft().incarnation()).second) {
      return "two live processes count as one voter";
    }
  }
  return std::nullopt;
}

bool Serves(const Process& process) {
  const Raft& raft = process.raft();
  return process.lifecycle().state() == lifecycle::StateName::kServing && lifecycle::HasLeader(raft) &&
         raft.membership().identity.Recorded(raft.status().id) == raft.incarnation();
}

}  // namespace

std::optional<std::string> Properties::CheckSafety(const World& world) {
  if (auto broken = CheckVoters(world)) return broken;
  if (world.has_restored_beside_data()) return "a node restores the archive beside a directory with data";
  if (world.restore_count() > 0) original_cluster_ = ClusterId(world.restore_count());
  for (const Machine& machine : world.machines()) {
    // A directory without entries may still choose another cluster.
    if (!machine.process || machine.volume->log.empty()) continue;
    const ClusterId cluster = machine.process->cluster();
    if (original_cluster_ == ClusterId()) original_cluster_ = cluster;
    const bool is_second =
        cluster != original_cluster_ && !machine.process->lifecycle().classifier(machine.process->raft()).is_forked();
    if (is_second && IsUniform(world.formation())) return "nodes with one configuration form two clusters";
    if (auto broken = CheckProcess(machine)) return broken;
  }
  return world.has_copies() ? std::nullopt : CheckForks();
}

std::optional<std::string> Properties::CheckProcess(const Machine& machine) {
  const Raft& raft = machine.process->raft();
  const ClusterId cluster = machine.process->cluster();
  const std::vector<Entry>& log = machine.volume->log;
  if (machine.process->lifecycle().classifier(raft).is_forked() && !machine.may_follow)
    return "an unmoved directory joins a fork";
  if (raft.leads() && leaders_.try_emplace({cluster, raft.term()}, machine.address).first->second != machine.address) {
    return "a term of one cluster has two leaders";
  }
  std::vector<LogId>& committed = committed_[cluster];
  for (std::size_t i = 0; i < raft.commit_end().value(); ++i) {
    if (i == committed.size()) committed.push_back(log[i].id);
    if (committed[i] != log[i].id) return "a cluster commits two entries at one index";
  }
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  if (fork && !parents_.contains(raft.cluster())) {
    auto& [parent, inherited] = parents_[raft.cluster()];
    parent = fork->parent;
    for (std::size_t i = 0; i < fork->entry.index.value(); ++i) inherited.push_back(log[i].id);
  }
  return std::nullopt;
}

// Without copies, the history must stay linear: a cluster has at most one fork, and that fork contains every entry that
// the parent ever commits.
std::optional<std::string> Properties::CheckForks() const {
  std::set<ClusterId> forked;
  for (const auto& [fork, origin] : parents_) {
    const auto& [parent, inherited] = origin;
    if (!forked.insert(parent).second) return "a moved cluster splits into two";
    if (!committed_.contains(parent)) continue;
    const std::vector<LogId>& committed = committed_.at(parent);
    if (std::ranges::mismatch(committed, inherited).in1 != committed.end()) return "a fork lacks a committed entry";
  }
  return std::nullopt;
}

// Liveness is required once every directory runs and is connected, and no node waits for the operator. After copies,
// the original cluster must have a leader. After moves or the loss of one directory, every process must serve. Nothing
// is required after a combination of these faults, because a quorum may not survive it.
std::optional<std::string> Properties::CheckLiveness(const World& world, int losses, bool was_moved) const {
  const auto is_empty = [](const Machine& machine) {
    return !machine.volume || (machine.volume->log.empty() && !machine.volume->repair.keeps_data);
  };
  const bool must_restore =
      world.formation() == Formation::kArchived && std::ranges::all_of(world.machines(), is_empty);
  if (!must_restore && losses + was_moved + world.has_copies() > 1) return std::nullopt;
  bool has_leader = false;
  bool all_serve = true;
  for (std::size_t i = 0; i < world.machines().size(); ++i) {
    const Machine& machine = world.machines()[i];
    const auto allows = [&](Action::Kind kind) { return world.Allows({kind, i}); };
    if (allows(Action::Kind::kRestart) || allows(Action::Kind::kHeal) || allows(Action::Kind::kFollowAdvice)) return {};
    has_leader |= machine.process && machine.process->raft().leads() && machine.process->cluster() == original_cluster_;
    all_serve &= !machine.volume || (machine.process && Serves(*machine.process));
  }
  if (world.has_copies())
    return has_leader ? std::nullopt : std::optional("copies leave the originals without a leader");
  return all_serve ? std::nullopt : std::optional("a process neither serves nor asks the operator");
}

}  // namespace metasrv::test
