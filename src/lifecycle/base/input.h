#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/remedy.h"
#include "consensus/raft.h"
#include "io/directory_record.h"
#include "lifecycle/base/profile.h"

namespace metasrv::lifecycle {

// How a node with an empty directory finds or creates its cluster.
enum class StartMode : std::uint8_t {
  kJoin,           // the node joins an existing cluster
  kSingle,         // the node bootstraps a cluster, unless an existing one claims it
  kIfAllAreEmpty,  // as kSingle, but only if all nodes of `join` are empty and none of them has priority
  kRejoin,         // the directory replaces that of a member, so the node never bootstraps
};

// The configuration of a Lifecycle. It is constant for the lifetime of the process.
struct Setup {
  NodeId node;
  std::uint64_t instance_id = 0;  // a random number that identifies this process
  Endpoint address;               // the Raft address that this node advertises
  std::optional<std::string> client_address{};
  std::string cluster_name{};  // empty if the operator has set none
  StartMode mode = StartMode::kJoin;
  bool learner = false;
  std::vector<Endpoint> join{};
  bool is_first_start = false;  // no earlier process has given this directory an id
  // `join` is set without `bootstrap_if_empty`. It then undoes a removal even if the directory has data.
  bool has_plain_join = false;
  Duration bootstrap_delay{};  // an empty `single` node waits this long for a cluster to claim it
  Duration grace{};            // how long a node waits for a leader, and a moved node for its original to start
  Duration timeout{};          // how long a start may make no progress
  io::Repair repair{};
  bool asks_archive = false;  // the node checks the backup archive before it bootstraps

  [[nodiscard]] bool HasCorruptState() const {
    return repair.corruption == io::Corruption::kState || repair.corruption == io::Corruption::kSuspectState;
  }
};

// The current state of the node, which Startup passes to each step of the Lifecycle.
struct View {
  const Raft& raft;
  // The addresses at which the members, the leader, and the nodes in the node table are reached.
  std::map<NodeId, Endpoint> addresses{};
  std::map<NodeId, Endpoint> recorded{};     // the addresses in the replicated node table
  std::map<NodeId, Endpoint> being_added{};  // addresses that unapplied entries will add to the node table
  NodeSet heard{};                           // the nodes from which a message has arrived recently
  NodeSet upstream{};                        // the members that still run upstream's program
  bool is_registered = false;                // the node table has this node's current addresses
  bool has_client_data = false;
  bool is_installing = false;         // a snapshot is replacing the state
  Term imported_term{};               // the highest term of the backup that the state began with; 0 if it began empty
  WallMillis oldest_import{};         // the earliest log time in that backup; 0 if unknown
  WallMillis first_write{};           // the log time of the log's first write; 0 if unknown
  bool has_removed_member = false;    // the state records the removal of a member
  bool hears_foreign_leader = false;  // the leader of another cluster sends its log to this node
  // The address of a candidate that lacks entries that this node has committed.
  std::optional<Endpoint> other_history{};
  std::uint64_t snapshot_progress = 0;  // leaves 0, and changes, while this node sends, receives or installs a snapshot
};

// Returns whether `addresses` has `node` at `address`.
[[nodiscard]] inline bool Lists(const std::map<NodeId, Endpoint>& addresses, NodeId node, const Endpoint& address) {
  const auto found = addresses.find(node);
  return found != addresses.end() && found->second == address;
}

// Time has passed, or the view has changed.
struct Tick {};
// The ports are open: the node may join and register.
struct Begin {};
// Output::store is durable. This is also the first input, which follows the writes of the start.
struct DirectoryStored {};
// The first entries of the cluster that Output::bootstrap created have been written.
struct Bootstrapped {};

// A snapshot has durably replaced the state.
struct StateInstalled {};

// The response to one of Output::probes, or the error.
struct ProbeEnded {
  Endpoint address;
  std::expected<ProbeResponse, std::string> result;
};
// Another process has probed this one.
struct ProbeReceived {
  ProbeRequest question;
};
// A Raft message for this node came from `address`, and was not admitted.
struct Contacted {
  Endpoint address;
};
// A member reports that the process at `address` has replaced this one as this node.
struct Displaced {
  Endpoint address;
};

// The result of Output::join.
struct JoinEnded {
  enum class Result : std::uint8_t { kJoined, kRetry, kRefused, kCopy, kRemoved };
  Result result{};
  std::string detail{};
  std::optional<LogIndex> last_removal{};  // with kRetry: the fencing token, if the request had `asks_last_removal`
};
// The result of Output::registration.
struct RegistrationEnded {
  std::optional<std::string> error{};
};

// What the backup archive holds of an earlier cluster. This input follows Output::reads_archive, and is repeated for as
// long as the result may change.
struct ArchiveRead {
  enum class Result : std::uint8_t {
    kNoData,
    kPending,     // the archive cannot be read, is being written, or is being restored
    kRefused,     // the archive has data, and the operator must restore it
    kRestorable,  // the restored state is ready to replace the directory, and a fresh listing shows no newer write
  };
  Result result = Result::kPending;
  std::string detail{};            // an explanation for the operator
  std::vector<Endpoint> voters{};  // the voters of the archived cluster, once they are known
  Remedy remedy{};
};

// The operator has run `confirm-move`, and so states that the processes at the old addresses are gone for good.
// Requires: Lifecycle::wait().is_confirmable().
struct Confirmed {};

using Event = std::variant<Tick, Begin, DirectoryStored, Bootstrapped, StateInstalled, ProbeEnded, ProbeReceived,
                           Contacted, Displaced, JoinEnded, RegistrationEnded, ArchiveRead, Confirmed>;

struct Input {
  const View& view;
  Event event;
};

}  // namespace metasrv::lifecycle
