#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/remedy.h"
#include "node/lifecycle/directory.h"
#include "node/lifecycle/exit_reason.h"
#include "node/lifecycle/join_plan.h"
#include "node/lifecycle/profile.h"

namespace metasrv::lifecycle {

// Why a node does not serve yet.
struct Wait {
  enum class Reason : std::uint8_t {
    kNone,
    kJoin,        // it has asked a member, or looks for one
    kNoLeader,    // it joins, and no member that it finds has a leader
    kExchange,    // it has moved, and the leader is to count it
    kGathering,   // it has moved, and so has a quorum, or it does not know yet
    kSilentPeer,  // it is empty, and does not know whether the node at `peer` is
    kArchive,     // it is empty, and the archive may hold its cluster
    // These may last until the operator acts.
    kFormerVoter,       // as kArchive; the voter at `peer` may still have data
    kRemoved,           // it runs on after the cluster has removed it
    kDivergedFromFork,  // a fork runs at `peer`, and lacks entries of this directory
    kSurvivor,          // it is an import, and the member at `peer` has more data, but no leader
    kUnprovenImport,    // it is an import, and the cluster of `peer` may not be its own
    kNotCounted,        // its cluster has it as a voter at `peer`, with another directory
    kOtherCluster,      // it has no leader, and the process at `peer` is a member of another cluster
    kForeignLeader,     // as above, and that cluster has it as a member too
    kCorrupt,           // its data is corrupt, and no quorum is there to repair it
    kCorruptPeer,       // it is empty, and the data of the node at `peer` is corrupt
    kDiverged,          // the node at `peer` has another history; without `peer`, the stored verdict stands
    // A confirmation ends these.
    kNoQuorum,      // it has moved, and finds neither a leader nor a quorum of moved voters
    kPledgeIsOpen,  // it has pledged to a moved voter that does not answer any more
    kLeftBehind,    // it has not moved, and a fork runs at `peer`
  };
  Reason reason{};
  Endpoint peer{};
  std::string detail{};  // the last error
  Remedy remedy{};       // of kArchive; the other reasons imply theirs

  [[nodiscard]] bool needs_operator() const { return EndedBy() != Ending::kItself; }
  [[nodiscard]] bool is_confirmable() const { return EndedBy() == Ending::kConfirmation; }

  // What it may take to end a wait.
  enum class Ending : std::uint8_t { kItself, kOperator, kConfirmation };
  [[nodiscard]] Ending EndedBy() const {
    switch (reason) {
      case Reason::kNone:
      case Reason::kJoin:
      case Reason::kNoLeader:
      case Reason::kExchange:
      case Reason::kGathering:
      case Reason::kSilentPeer: return Ending::kItself;
      case Reason::kArchive: return detail.empty() ? Ending::kItself : Ending::kOperator;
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
      case Reason::kDiverged: return Ending::kOperator;
      case Reason::kNoQuorum:
      case Reason::kPledgeIsOpen:
      case Reason::kLeftBehind: return Ending::kConfirmation;
    }
    return Ending::kItself;
  }
};

// A transition that the operator is told of.
struct Note {
  enum class Kind : std::uint8_t {
    kClaimed,  // by the cluster of `peer`
    kMoved,    // from `peer`
    kPledged,  // to `peer`
    kForked,
    kFollows,  // the fork of `peer`
    kVerdictEnded,
    kSkipsJoin,
    kJoined,
    kAwaitsLeader,
    kRegisters,
    kRetriesRegistration,  // after `pause`
  };
  Kind kind{};
  Endpoint peer{};
  std::string detail{};
  Duration pause{};
};

struct Failure {
  ExitReason reason{};
  Endpoint peer{};                    // the other process, where there is one
  std::vector<std::string> errors{};  // of the last attempts
  Wait wait{};                        // the cause, where the node knows one
};

struct ForkPlan {
  ForkCluster input;             // without `commands`
  std::vector<Profile> members;  // whose addresses the node table gets; it loses all others
};

enum class Registration : std::uint8_t {
  kNone,
  kRead,   // a linearizable read, after which the view is current
  kWrite,  // this node's addresses, to the node table
};

// What a step asks its driver to do, in this order. Each request ends in the input that names it.
struct Output {
  std::vector<Note> notes;
  std::vector<std::pair<NodeId, Endpoint>> addresses;  // at which these nodes are reached from now on
  std::vector<Endpoint> reconnect;                     // these names have led to the wrong process
  std::optional<Directory> store;
  std::optional<Bootstrap> bootstrap;  // for Raft, before the next step
  std::optional<ForkPlan> fork;        // as above
  std::vector<std::pair<Endpoint, Question>> surveys;
  std::optional<std::pair<Endpoint, JoinRequest>> join;
  Registration registration = Registration::kNone;
  bool reads_archive = false;
  bool ends_verdict = false;  // io::Repair::verdict is to be removed from the directory
  bool has_started = false;
  std::optional<Failure> exit;  // the last output
};

}  // namespace metasrv::lifecycle
