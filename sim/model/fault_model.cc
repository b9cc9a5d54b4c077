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

struct Rules {
  bool has_operator = true;    // confirms moves and replaces lost directories
  bool exchanges_race = true;  // a leader may begin an exchange before it misses a directory
  bool has_changes = true;     // a leader may change the membership at all
};

// Follows the changes that a leader may begin from one membership. Each must keep a quorum of usable directories.
class Outlook {
 public:
  Outlook(const Situation& situation, const Membership& membership, Rules rules)
      : situation_(situation), rules_(rules), removable_(situation.leaving) {
    // A fork cannot tell a copy from a moved original, so a clone may recruit a moved directory.
    const bool has_copy = situation.has_clone || std::ranges::any_of(situation.directories, &Directory::is_copy);
    for (const Directory& directory : situation.directories) {
      const bool is_placed = !directory.is_moved || (rules.has_operator && !has_copy);
      const bool counts = HoldsVote(directory, membership) || !Votes(membership, directory.node);
      if (directory.health == DirectoryHealth::kSound && is_placed && counts) usable_ = With(usable_, directory.node);
      if (directory.is_moved && rules.exchanges_race) removable_ = With(removable_, directory.node);
      if (directory.health == DirectoryHealth::kCorruptState) unrepairable_ = With(unrepairable_, directory.node);
      if (IsCorrupt(directory)) acknowledging_ = With(acknowledging_, directory.node);
    }
    // While a corrupt directory acknowledges entries, nodes go on joining.
    for (const NodeId node : situation.candidates) {
      if (Has(membership.nodes, node) || !acknowledging_.empty()) promotable_.push_back(node);
    }
    acknowledging_ = Union(acknowledging_, usable_);
  }

  // `is_stored`: an acknowledgement that is still in flight may commit `configs`.
  bool Holds(const Configs& configs, bool is_stored) {
    if (!HasQuorum(usable_, configs) && !IsRepairablePair(configs)) return false;
    if (!rules_.has_changes || (!is_stored && !HasQuorum(acknowledging_, configs))) return true;
    if (!followed_.insert(configs).second) return true;
    return std::ranges::all_of(Successors(configs), [this](const Configs& next) { return Holds(next, false); });
  }

 private:
  static bool HasQuorum(const NodeSet& nodes, const Configs& configs) {
    return std::ranges::all_of(configs, [&](const NodeSet& voters) { return IsMajority(nodes, voters); });
  }

  // One of two voters is in every quorum, so it can record a new directory for the other (docs/decisions/0013).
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
  NodeSet usable_;
  NodeSet acknowledging_;
  NodeSet unrepairable_;  // only a quorum of the others can give them a state
  NodeSet removable_;
  NodeSet promotable_;
  std::set<Configs> followed_;
};

bool KeepsQuorum(const Situation& situation, Rules rules) {
  return std::ranges::all_of(situation.memberships, [&](const Membership& membership) {
    return Outlook(situation, membership, rules).Holds(membership.configs, true);
  });
}

// The old disk of a pair cannot tell that it was replaced. Only its partner's newer log keeps it from being elected.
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

bool HoldsVote(const Directory& directory, const Membership& membership) {
  const Incarnation recorded = RecordOf(membership, directory.node);
  const bool is_recorded = recorded == Incarnation() ? directory.is_imported : Has(directory.ids, recorded);
  return is_recorded && Votes(membership, directory.node);
}

std::optional<Limit> LimitOf(Situation situation, Hazard hazard, const NodeSet& machines) {
  for (const NodeId machine : machines) Apply(hazard, machine, situation);
  const bool has_corruption = std::ranges::any_of(situation.directories, IsCorrupt);
  // A corrupt directory may become the only voter by a bootstrap.
  if (situation.memberships.empty()) return has_corruption ? std::optional(Limit::kNoMajority) : std::nullopt;
  if (RevivesPair(situation)) return Limit::kRevivedPair;
  // An exchange begins after a grace period, by which time the leader misses every directory that is lost now.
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
