#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {

inline constexpr Property kLastCopyStays = {
    "the last copy of a write stays",
    "Neither a node nor its advice destroys the last copy of an acknowledged write. After a rollback this holds for "
    "writes in a state, or in data that is set aside.",
    "docs/decisions/0045"};
inline constexpr Property kAdviceLeadsToService = {
    "advice leads to a cluster that serves",
    "After any disaster, following the advice ends in a serving cluster. It has every acknowledged write that still "
    "existed, except those in data that the operator was told to save.",
    "docs/OPERATIONS.md"};

// Tracks on which disks acknowledged writes still exist in a disaster run, and checks that no node and no advice
// destroys the last copy. Each tracked write has a number, and a key of its own.
class WriteCopies {
 public:
  // All reference arguments must outlive this object.
  WriteCopies(Cluster& cluster, Verdict& verdict, Probes& probes)
      : cluster_(cluster), verdict_(verdict), probes_(probes) {}

  [[nodiscard]] static std::string KeyOf(std::uint64_t number);

  // Requires: the numbers ascend.
  void OnSent(std::uint64_t number) { sent_end_ = number + 1; }
  void OnAcknowledged(std::uint64_t number);
  // Checks that each tracked write still has a durable copy, and begins to track newly acknowledged writes.
  void Audit();
  // Tracks the writes in data that `machine` has set aside. No leader overwrites such data, so these writes must
  // survive even after a rollback.
  void TrackSetAside(NodeId machine);
  // Stops tracking the writes that a disaster has destroyed. Requires: the disaster has struck at this instant, after
  // the last Audit.
  void OnStrike(bool has_rollback);
  // Stops tracking the writes on `machine`, because the operator was advised that it may have writes which the cluster
  // lacks.
  void OnSavedByOperator(NodeId machine);
  // Checks that the state of `machine` has every tracked write, except those in data that is set aside.
  void ExpectServed(NodeId machine);

 private:
  using Numbers = std::set<std::uint64_t>;
  // The numbers of the writes that were found, by where they were found.
  struct Copies {
    Numbers in_states;
    Numbers anywhere;
    Numbers set_aside;
  };

  // Adds the writes that `machine` holds to `copies`. It opens the files only if the directory is corrupt or
  // `reads_all` is set.
  void AddCopies(NodeId machine, bool reads_all, Copies& copies) const;
  [[nodiscard]] Copies FindCopies(bool reads_all) const;

  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  Numbers acknowledged_;  // Acknowledged writes that are not tracked at present.
  Numbers tracked_;       // The writes that must keep a copy.
  std::uint64_t sent_end_ = 0;
  // The writes below this number were sent before a disaster, which may have destroyed them while their
  // acknowledgement was in flight.
  std::uint64_t struck_end_ = 0;
  bool has_rollback_ = false;  // If set, a write that exists only in logs may be lost (Limit::kWriteOnlyInLog).
};

}  // namespace metasrv::sim
