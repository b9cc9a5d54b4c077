#include "sim/checkers/truth/histories.h"

#include <ranges>
#include <utility>

#include "sim/checkers/request_check.h"

namespace metasrv::sim {
namespace {

const Branch& RootOf(const Branch& branch) { return branch.parent != nullptr ? RootOf(*branch.parent) : branch; }

// Returns whether `step` comes from the log of an imported backup. A backup keeps no request ids, so its log may apply
// a retried write twice.
bool IsFromBackup(const Branch& branch, const History::Step& step) {
  return branch.is_import && step.id.index < branch.own_begin;
}

}  // namespace

Branch::Branch(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes)
    : replicas(std::move(token_of), verdict),
      reads({world, replicas, verdict, probes}),
      time({world, replicas, verdict, probes}),
      oracle(replicas.history(), verdict) {
  for (const auto make :
       {MakeStorageChecker, MakeElectionChecker, MakeLeadershipChecker, MakeReplicationChecker, MakeCorruptionChecker})
    checkers.push_back(make({world, replicas, verdict, probes}));
}

Histories::Histories(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes)
    : world_(world), token_of_(std::move(token_of)), verdict_(verdict), probes_(probes) {
  Add();
}

Branch& Histories::Add() {
  Branch& branch = branches_.emplace_back(world_, token_of_, verdict_, probes_);
  if (&branch != &main()) branch.oracle.StartBeside(main().oracle);
  branch.replicas.history().SetListener([this, &branch](const History::Step& step) { OnStep(branch, step); });
  branch.replicas.history().SetRequests([this, &branch](const History::Step& step) {
    const auto request = requests_.find(step.token);
    return request == requests_.end() || IsFromBackup(branch, step) ? nullptr : &request->second.command;
  });
  return branch;
}

void Histories::OnStep(Branch& branch, const History::Step& step) {
  TtlDuration& ttls = branch.time.ttls();
  ttls.OnLogTime(step.log_time);
  if (const auto request = requests_.find(step.token); request != requests_.end() && &branch == &main()) {
    const std::vector<std::uint64_t> sent = step.ttls.empty() ? step.ttls : TtlsOf(request->second.command);
    if (sent.size() == step.ttls.size()) ttls.OnEntry(request->second.requested_at, sent, step.ttls, step.log_time);
  }
  if (step.token == 0 || IsFromBackup(branch, step)) return;
  branch.oracle.OnEntry(step.token, step.id.index);
  if (step.id.index < branch.own_begin) return;
  if (&branch != &main()) probes_.Hit(Probe::k_write_in_other_cluster);
  const Branch* const owner = owners_.emplace(step.token, &branch).first->second;
  if (owner == &branch) return;
  verdict_.Broken(kClustersNeverMix, "operation " + std::to_string(step.token) + " is applied by two clusters");
}

Branch& Histories::Of(NodeId machine) {
  const auto trail = trails_.find(machine);
  return trail == trails_.end() ? main() : *trail->second.back();
}

std::size_t Histories::Epoch(NodeId machine) const {
  const auto trail = trails_.find(machine);
  return trail == trails_.end() ? 0 : trail->second.size() - 1;
}

void Histories::Register(ClusterId cluster, Branch& branch) {
  if (cluster != ClusterId()) by_cluster_[cluster] = &branch;
}

Branch* Histories::Find(ClusterId cluster) const {
  const auto found = by_cluster_.find(cluster);
  return found == by_cluster_.end() ? nullptr : found->second;
}

void Histories::Bootstrap(NodeId machine) {
  probes_.Hit(Probe::k_second_cluster);
  Assign(machine, Add());
}

void Histories::Clone(NodeId machine, const Entry& fork, LogIndex copied_end) {
  probes_.Hit(Probe::k_fork_of_copies);
  const Branch& parent = Of(machine);
  if (const LogIndex shared = parent.replicas.SharedEnd(machine); shared < copied_end) {
    verdict_.Broken(kForkHasAllData, sim::Name(machine) + " forks with " + std::to_string(shared.value()) + " of " +
                                         std::to_string(copied_end.value()) + " committed entries");
  }
  Branch& clone = Add();
  clone.parent = &parent;
  clone.own_begin = fork.id.index;
  clone.replicas.StartAsFork(parent.replicas, machine, fork);
  Assign(machine, clone);
}

Branch& Histories::Import(const Restored& restored) {
  Branch& branch = Add();
  branch.is_import = true;
  branch.own_begin = restored.disks.begin()->second.log.end();
  branch.replicas.OnRestored(restored);
  Register(restored.membership.identity.cluster, branch);
  return branch;
}

void Histories::Assign(NodeId machine, Branch& branch) {
  if (&Of(machine) == &branch) return;
  Of(machine).replicas.HandOver(machine, branch.replicas);
  trails_.try_emplace(machine, 1, &main()).first->second.push_back(&branch);
}

void Histories::Follow(NodeId machine, Branch& branch, bool is_moved) {
  if (&Of(machine) == &branch) return;
  if (!is_moved || &RootOf(branch) != &RootOf(Of(machine))) {
    verdict_.Broken(kClustersNeverMix, sim::Name(machine) + " takes its data into another cluster");
  }
  Assign(machine, branch);
}

Oracle::Token Histories::Begin(bool write) {
  for (Branch& branch : branches_) branch.oracle.Begin(write, branch.replicas.visible_end());
  return main().oracle.begun();
}

void Histories::Name(Oracle::Token attempt, Oracle::Token first) {
  for (Branch& branch : branches_) branch.oracle.Name(attempt, first);
}

Branch& Histories::OfWrite(Oracle::Token token, NodeId machine, std::size_t epoch) {
  // A node forwards writes to its leader even before it has that leader's snapshot, so the write may be applied in
  // another history than the machine's.
  const auto owner = owners_.find(token);
  if (owner != owners_.end() && owner->second->is_import != Of(machine).is_import) return *owner->second;
  if (epoch == Epoch(machine)) return Of(machine);
  for (Branch* branch : trails_.at(machine) | std::views::drop(epoch)) {
    if (branch->oracle.HasEntry(token)) return *branch;
  }
  return Of(machine);
}

Oracle& Histories::End(Oracle::Token token, Branch& branch) {
  for (Branch& other : branches_) {
    if (&other != &branch) other.oracle.OnAnsweredElsewhere(token);
  }
  return branch.oracle;
}

void Histories::AfterEvent() {
  for (Branch& branch : branches_) branch.replicas.AfterEvent();
}

}  // namespace metasrv::sim
