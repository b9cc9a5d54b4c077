#pragma once

#include <optional>
#include <vector>

#include "consensus/membership_history.h"
#include "sim/checkers/disk_ledger.h"

namespace metasrv::sim {

// The membership that a node has in effect, and those that a crash can bring back: its entry may not be durable yet.
class BelievedMembership {
 public:
  BelievedMembership() = default;
  // Of a node that has just started: all that it knows is durable.
  explicit BelievedMembership(const MembershipHistory& known)
      : id_(known.current_id()), memberships_{known.current()} {}

  // `disk`: what the node has written. False: the membership is the same as before.
  bool Follow(const MembershipHistory& known, const DiskLedger& disk);

  // Whether nothing has changed since the last call of Follow.
  [[nodiscard]] bool IsLatest(const MembershipHistory& known) const { return known.current_id() == id_; }
  [[nodiscard]] const Membership& now() const { return memberships_.back(); }
  // Those that may be in effect after a crash at this moment, the present one included.
  [[nodiscard]] std::vector<Membership> AfterCrash(const DiskLedger& disk) const;

 private:
  [[nodiscard]] bool IsDurable(const DiskLedger& disk) const { return !id_ || disk.SurvivesCrash(*id_); }

  std::optional<LogId> id_;  // of the entry with the last one
  std::vector<Membership> memberships_{Membership()};
};

}  // namespace metasrv::sim
