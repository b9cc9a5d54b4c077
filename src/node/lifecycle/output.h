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
    kJoin,              // it has asked a member, or looks for one
    kExchange,          // it has moved, and the leader is to count it
    kGathering,         // it has moved, and so has a quorum, or it does not know yet
    kNoQuorum,          // it has moved, and finds neither a leader nor a quorum of moved voters
    kPledgeIsOpen,      // it has pledged to a moved voter that does not answer any more
    kLeftBehind,        // it has not moved, and a fork runs at `peer`
    kDivergedFromFork,  // a fork runs at `peer`, and lacks entries of this directory
    kSurvivor,          // it is an import, and the member at `peer` has more data, but no leader
    kRival,             // it has no leader, and the leader of another cluster, at `peer`, has it as a member
    kSilentPeer,        // it is empty, and does not know whether the node at `peer` is
    kArchive,           // it is empty, and the archive may hold its cluster
    kFormerVoter,       // as above; the voter at `peer` may still have data
    kCorrupt,           // its data is corrupt, and no quorum is there to repair it
    kRemoved,           // it runs on after the cluster has removed it
  };
  Reason reason{};
  Endpoint peer{};
  std::string detail{};  // the last error
  Remedy remedy{};       // of kArchive; the other reasons imply theirs

  // The wait may last until the operator acts.
  [[nodiscard]] bool needs_operator() const {
    return is_confirmable() || reason == Reason::kDivergedFromFork || reason == Reason::kSurvivor ||
           reason == Reason::kRival || reason == Reason::kFormerVoter || reason == Reason::kCorrupt ||
           (reason == Reason::kArchive && !detail.empty());
  }
  // Only the operator can end this wait, unless another process starts.
  [[nodiscard]] bool is_confirmable() const {
    return reason == Reason::kNoQuorum || reason == Reason::kPledgeIsOpen || reason == Reason::kLeftBehind;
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
  Remedy remedy{};                    // of kArchiveHasData; the other reasons imply theirs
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
  bool has_started = false;
  std::optional<Failure> exit;  // the last output
};

}  // namespace metasrv::lifecycle
