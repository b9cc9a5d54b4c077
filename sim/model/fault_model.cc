#include "sim/model/fault_model.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

namespace metasrv::sim {
namespace {

using Configs = std::vector<NodeSet>;

template <class Values, class Value>
bool Has(const Values& values, const Value& value) {
  return std::ranges::find(values, value) != values.end();
}

bool Votes(const Membership& membership, NodeId node) {
  return std::ranges::any_of(membership.configs, [&](const NodeSet& voters) { return Has(voters, node); });
}

bool IsMajority(const NodeSet& some, const NodeSet& voters) {
  const auto count = std::ranges::count_if(voters, [&](NodeId voter) { return Has(some, voter); });
  return 2 * static_cast<std::size_t>(count) > voters.size();
}

bool IsCorrupt(const Directory& directory) {
  return directory.health == DirectoryHealth::kCorruptLog || directory.health == DirectoryHealth::kCorruptState;
}

// The assumptions under which QuorumExplorer works.
struct Rules {
  bool has_operator = true;  // An operator confirms moves and replaces lost directories.
  // A leader may begin to exchange a moved voter (remove it and add it again) before it notices a lost directory.
  bool exchanges_race = true;
  bool has_changes = true;  // A leader may change the membership at all.
};

// Explores every sequence of membership changes that a leader may begin from one membership. Each result must keep a
// quorum of usable directories.
class QuorumExplorer {
 public:
  QuorumExplorer(const Situation& situation, const Membership& membership, Rules rules)
      : situation_(situation), rules_(rules), removable_(situation.leaving) {
    // A fork cannot tell a copy from a moved original, so a clone may recruit a moved directory.
    const bool has_copy = situation.has_clone || std::ranges::any_of(situation.directories, &Directory::is_copy);
    for (const Directory& directory : situation.directories) {
      const bool is_move_harmless = !directory.is_moved || (rules.has_operator && !has_copy);
      const bool counts = HoldsVote(directory, membership) || !Votes(membership, directory.node);
      if (directory.health == DirectoryHealth::kSound && is_move_harmless && counts)
        usable_ = With(usable_, directory.node);
      if (directory.is_moved && rules.exchanges_race) removable_ = With(removable_, directory.node);
      if (directory.health == DirectoryHealth::kCorruptState) unrepairable_ = With(unrepairable_, directory.node);
      if (IsCorrupt(directory)) acknowledging_ = With(acknowledging_, directory.node);
    }
    // Nodes that are not yet members may join and be promoted as long as a corrupt directory acknowledges entries.
    for (const NodeId node : situation.candidates) {
      if (Has(membership.nodes, node) || !acknowledging_.empty()) promotable_.push_back(node);
    }
    acknowledging_ = Union(acknowledging_, usable_);
  }

  // Returns whether `configs` and all its possible successors keep a quorum. `is_stored` means that `configs` is
  // already in a log, so an acknowledgement in flight may commit it.
  bool QuorumSurvives(const Configs& configs, bool is_stored) {
    if (!HasQuorum(usable_, configs) && !IsRepairablePair(configs)) return false;
    if (!rules_.has_changes || (!is_stored && !HasQuorum(acknowledging_, configs))) return true;
    if (!visited_.insert(configs).second) return true;
    return std::ranges::all_of(Successors(configs),
                               [this](const Configs& next) { return QuorumSurvives(next, false); });
  }

 private:
  static bool HasQuorum(const NodeSet& nodes, const Configs& configs) {
    return std::ranges::all_of(configs, [&](const NodeSet& voters) { return IsMajority(nodes, voters); });
  }

  // In a cluster of two, each voter is in every quorum and has every committed entry. So the survivor may record a new
  // directory for the other voter (docs/decisions/0013).
  [[nodiscard]] bool IsRepairablePair(const Configs& configs) const {
    const auto can_return = [this](NodeId node) {
      return Has(usable_, node) || !(Has(situation_.leaving, node) || Has(unrepairable_, node));
    };
    const auto repairs = [&](NodeId node) {
      return std::ranges::all_of(configs, [&](const NodeSet& voters) {
        return voters.size() <= 2 && Has(voters, node) && std::ranges::all_of(voters, can_return);
      });
    };
    return rules_.has_operator && std::ranges::any_of(usable_, repairs);
  }

  [[nodiscard]] std::vector<Configs> Successors(const Configs& configs) const {
    if (configs.size() > 1) return {{configs.back()}};
    const NodeSet& voters = configs.front();
    std::vector<Configs> next;
    for (const NodeId node : removable_) {
      if (Has(voters, node) && voters.size() > 1) next.push_back({voters, Without(voters, node)});
    }
    for (const NodeId node : promotable_) {
      if (!Has(voters, node)) next.push_back({voters, With(voters, node)});
    }
    return next;
  }

  const Situation& situation_;
  const Rules rules_;
  NodeSet usable_;         // The nodes whose directories are intact and count.
  NodeSet acknowledging_;  // The usable nodes, and those with a corrupt directory.
  NodeSet unrepairable_;   // The nodes with a corrupt state, which only a quorum of the others can replace.
  NodeSet removable_;
  NodeSet promotable_;
  std::set<Configs> visited_;
};

bool KeepsQuorum(const Situation& situation, Rules rules) {
  return std::ranges::all_of(situation.memberships, [&](const Membership& membership) {
    return QuorumExplorer(situation, membership, rules).QuorumSurvives(membership.configs, true);
  });
}

// Returns whether an old disk of a former cluster of two could be elected. That disk cannot know that it was replaced,
// and only the newer log of its partner prevents the election.
bool RevivesPair(const Situation& situation) {
  const auto has_forgotten = [&](const Directory& directory) {
    const auto lacks_vote = [&](const Membership& membership) {
      return Votes(membership, directory.node) && !HoldsVote(directory, membership);
    };
    return directory.health != DirectoryHealth::kSound || std::ranges::any_of(situation.memberships, lacks_vote);
  };
  return std::ranges::any_of(situation.directories, [&](const Directory& old) {
    return std::ranges::any_of(situation.directories, [&](const Directory& other) {
      return old.partner == other.node && !other.is_copy && has_forgotten(other);
    });
  });
}

void Apply(Hazard hazard, NodeId machine, Situation& situation) {
  const auto found = std::ranges::find(situation.directories, machine, &Directory::machine);
  if (found == situation.directories.end()) return;
  switch (hazard) {
    case Hazard::kLoss:
      found->health = DirectoryHealth::kLost;
      found->partner.reset();
      break;
    case Hazard::kOldDisk:
      found->health = DirectoryHealth::kLost;
      found->partner = found->old_partner;
      break;
    case Hazard::kCorruptLog: found->health = DirectoryHealth::kCorruptLog; break;
    case Hazard::kCorruptState: found->health = DirectoryHealth::kCorruptState; break;
    case Hazard::kMove: found->is_moved = true; break;
    case Hazard::kRemoval: situation.leaving = With(situation.leaving, found->node); break;
    case Hazard::kCopy:
      situation.directories.push_back({.machine = {}, .node = found->node, .is_moved = true, .is_copy = true});
      break;
  }
}

}  // namespace

Incarnation RecordOf(const Membership& membership, NodeId node) {
  const auto found = std::ranges::find(membership.identity.disks, node, &RecordedDisk::node);
  return found == membership.identity.disks.end() ? Incarnation() : found->disk;
}

bool MatchesRecord(Incarnation recorded, Incarnation id) {
  const bool is_of_import = id.value() % 2 == 0;
  return recorded == Incarnation() ? is_of_import : recorded == id;
}

bool IsQuorum(const Membership& membership, const std::function<bool(NodeId)>& counts) {
  const auto has_majority = [&](const NodeSet& voters) {
    return 2 * std::ranges::count_if(voters, counts) > std::ssize(voters);
  };
  return !membership.configs.empty() && std::ranges::all_of(membership.configs, has_majority);
}

bool HoldsVote(const Directory& directory, const Membership& membership) {
  const Incarnation recorded = RecordOf(membership, directory.node);
  const bool is_recorded = recorded == Incarnation() ? directory.is_imported : Has(directory.ids, recorded);
  return is_recorded && Votes(membership, directory.node);
}

std::optional<Limit> LimitOf(Situation situation, Hazard hazard, const NodeSet& machines) {
  for (const NodeId machine : machines) Apply(hazard, machine, situation);
  const bool has_corruption = std::ranges::any_of(situation.directories, IsCorrupt);
  // Before the bootstrap there is no membership, and a corrupt directory may become the only voter.
  if (situation.memberships.empty()) return has_corruption ? std::optional(Limit::kNoMajority) : std::nullopt;
  if (RevivesPair(situation)) return Limit::kRevivedPair;
  // The exchange of a moved voter begins after a grace period. By then the leader has noticed every directory that is
  // lost now.
  const bool is_slow = hazard == Hazard::kMove || hazard == Hazard::kCopy;
  if (KeepsQuorum(situation, {.exchanges_race = !is_slow || has_corruption})) return std::nullopt;
  if (KeepsQuorum(situation, {.has_changes = false})) return Limit::kChangeAfterLoss;
  if (is_slow) return Limit::kMovedQuorum;
  const bool is_pair = situation.memberships.front().Voters().size() == 2;
  return hazard == Hazard::kCorruptState && is_pair ? Limit::kCorruptPair : Limit::kNoMajority;
}

bool MustRecoverOn(Situation situation, const NodeSet& machines) {
  for (Directory& directory : situation.directories) {
    if (!Has(machines, directory.machine)) directory.health = DirectoryHealth::kLost;
  }
  return !situation.memberships.empty() && KeepsQuorum(situation, {.has_operator = false});
}

bool IsContinuedBy(const Situation& situation, const Membership& fork) {
  return std::ranges::any_of(situation.memberships, [&](const Membership& membership) {
    NodeSet own;
    for (const Directory& directory : situation.directories) {
      if (HoldsVote(directory, fork) && HoldsVote(directory, membership)) own.push_back(directory.node);
    }
    return std::ranges::any_of(membership.configs, [&](const NodeSet& voters) { return IsMajority(own, voters); });
  });
}

}  // namespace metasrv::sim
