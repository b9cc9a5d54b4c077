#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/remedy.h"
#include "node/lifecycle/base/directory.h"
#include "node/lifecycle/base/exit_reason.h"
#include "node/lifecycle/base/join_plan.h"
#include "node/lifecycle/base/profile.h"

namespace metasrv::lifecycle {

// Why a node does not serve yet. It is shown in the log, in `status` and in `/v1/ready`.
struct Wait {
  enum class Reason : std::uint8_t {
    kNone,
    kJoin,           // the node has asked a member to join, or looks for one
    kNoLeader,       // the node is joining, and no member that it finds has a leader
    kExchange,       // the node has moved, and waits for the leader to record its new directory id
    kSeekingQuorum,  // the node has moved, and looks for a leader or for a quorum of moved voters
    kSilentPeer,     // the node is empty, and does not know whether the node at `peer` is empty too
    kArchive,        // the node is empty, and the backup archive may hold its cluster
    // The following waits may last until the operator acts.
    kFormerVoter,       // the archive holds a cluster, whose voter at `peer` may still have data
    kRemoved,           // the node keeps running after the cluster has removed it
    kDivergedFromFork,  // a fork runs at `peer`, and lacks entries of this directory
    kSurvivor,          // the directory is an import, and the member at `peer` has more data but no leader
    kUnprovenImport,    // the directory is an import, and the cluster of `peer` may be a foreign one
    kNotCounted,        // the cluster lists this node as a voter at `peer`, with another directory id
    kOtherCluster,      // the node has no leader, and the process at `peer` belongs to another cluster
    kForeignLeader,     // like kOtherCluster, and that cluster also lists this node as a member
    kCorrupt,           // the node's data is corrupt, and no quorum is available to repair it
    kCorruptPeer,       // the node is empty, and the data of the node at `peer` is corrupt
    kDiverged,          // the node at `peer` has another history; without `peer`, a stored verdict says so
    // The operator ends the following waits with `confirm-move`.
    kNoQuorum,            // the node has moved, and finds neither a leader nor a quorum of moved voters
    kPledgeHolderSilent,  // the node has pledged to a moved voter that no longer answers
    kLeftBehind,          // the node has not moved, and a fork of its cluster runs at `peer`
  };
  Reason reason{};
  Endpoint peer{};
  std::string detail{};  // the last error
  Remedy remedy{};       // set only with kArchive; every other reason implies its remedy

  [[nodiscard]] bool needs_operator() const { return ResolvedBy() != Resolution::kAutomatic; }
  [[nodiscard]] bool is_confirmable() const { return ResolvedBy() == Resolution::kConfirmation; }

  // What may be needed to end a wait: only time, an action of the operator, or `confirm-move`.
  enum class Resolution : std::uint8_t { kAutomatic, kOperator, kConfirmation };
  [[nodiscard]] Resolution ResolvedBy() const {
    switch (reason) {
      case Reason::kNone:
      case Reason::kJoin:
      case Reason::kNoLeader:
      case Reason::kExchange:
      case Reason::kSeekingQuorum:
      case Reason::kSilentPeer: return Resolution::kAutomatic;
      case Reason::kArchive: return detail.empty() ? Resolution::kAutomatic : Resolution::kOperator;
      case Reason::kFormerVoter:
      case Reason::kRemoved:
      case Reason::kDivergedFromFork:
      case Reason::kSurvivor:
      case Reason::kUnprovenImport:
      case Reason::kNotCounted:
      case Reason::kOtherCluster:
      case Reason::kForeignLeader:
      case Reason::kCorrupt:
      case Reason::kCorruptPeer:
      case Reason::kDiverged: return Resolution::kOperator;
      case Reason::kNoQuorum:
      case Reason::kPledgeHolderSilent:
      case Reason::kLeftBehind: return Resolution::kConfirmation;
    }
    return Resolution::kAutomatic;
  }
};

// A transition that is reported to the operator.
struct Note {
  enum class Kind : std::uint8_t {
    kClaimed,       // the cluster of `peer` lists this node as a member
    kMoved,         // the directory has moved from the address `peer`
    kPledged,       // the directory has pledged to the moved voter at `peer`
    kForked,        // this node has created a fork
    kFollows,       // the directory joins the fork of `peer`
    kVerdictEnded,  // the node no longer counts as diverged
    kSkipsJoin,
    kJoined,
    kAwaitsLeader,
    kRegisters,
    kRetriesRegistration,  // the next attempt follows after `pause`
  };
  Kind kind{};
  Endpoint peer{};
  std::string detail{};
  Duration pause{};
};

// Why the Lifecycle stops the node.
struct Failure {
  ExitReason reason{};
  Endpoint peer{};                    // the other process that is involved, if any
  std::vector<std::string> errors{};  // the errors of the last attempts
  Wait wait{};                        // what the node was waiting for, if it knows
};

struct ForkPlan {
  ForkCluster input;             // Raft's input, whose `commands` the driver fills in
  std::vector<Profile> members;  // the fork's voters; its node table keeps only their addresses
};

// The request with which a starting node brings its record in the node table up to date.
enum class Registration : std::uint8_t {
  kNone,
  kRead,   // a linearizable read, after which the view is current
  kWrite,  // a write of this node's addresses to the node table
};

// What a step asks its driver to do, in this order. The driver reports the result of each request as the matching
// Event.
struct Output {
  std::vector<Note> notes;
  std::vector<std::pair<NodeId, Endpoint>> addresses;  // the addresses at which to reach these nodes from now on
  std::vector<Endpoint> reconnect;     // addresses to resolve again, because they led to the wrong process
  std::optional<Directory> store;      // the directory identity to write durably
  std::optional<Bootstrap> bootstrap;  // to be fed to Raft before the next step
  std::optional<ForkPlan> fork;        // to be fed to Raft before the next step
  std::vector<std::pair<Endpoint, ProbeRequest>> probes;
  std::optional<std::pair<Endpoint, JoinRequest>> join;
  Registration registration = Registration::kNone;
  bool reads_archive = false;   // read the backup archive, and report an ArchiveRead
  bool ends_verdict = false;    // remove the stored divergence verdict (io::Repair::verdict)
  bool has_started = false;     // the start has completed
  std::optional<Failure> exit;  // stop the node; no further output follows
};

}  // namespace metasrv::lifecycle
