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
#include "node/lifecycle/profile.h"

namespace metasrv::lifecycle {

// How an empty directory gets its cluster.
enum class StartMode : std::uint8_t {
  kJoin,
  kSingle,         // it bootstraps one, unless a cluster claims it
  kIfAllAreEmpty,  // the same, if the nodes of `join` are empty and none of them goes first
  kRejoin,         // it replaces a member's directory, and never bootstraps
};

// What a process is configured to be. Constant for its life.
struct Setup {
  NodeId node;
  std::uint64_t life = 0;
  Endpoint address;
  std::optional<std::string> client_address{};
  StartMode mode = StartMode::kJoin;
  bool learner = false;
  std::vector<Endpoint> join{};
  bool is_first_start = false;  // on this directory: no process has given it an id
  bool has_plain_join = false;  // without `bootstrap_if_empty`, `join` also undoes a removal of a directory with data
  Duration bootstrap_delay{};   // an empty `single` node waits this long for a cluster to claim it
  Duration grace{};             // a moved node leaves the original this long to start
  Duration timeout{};           // of a start that makes no progress
  io::Repair repair{};
  bool asks_archive = false;  // before a bootstrap
};

// The node as it is at the moment of a step.
struct View {
  const Raft& raft;
  std::map<NodeId, Endpoint> addresses{};    // of the members, the leader, and the nodes in the node table
  std::map<NodeId, Endpoint> recorded{};     // the node table
  std::map<NodeId, Endpoint> being_added{};  // to that table, by entries that are not applied yet
  NodeSet heard{};                           // nodes whose messages have arrived lately
  NodeSet upstream{};                        // members that still run upstream's program
  bool is_registered = false;                // the node table has this node's present addresses
  bool has_client_data = false;
  bool hears_foreign_leader = false;        // the leader of another cluster sends its log here
  std::optional<Endpoint> other_history{};  // a candidate there lacks entries that this node has committed
  std::uint64_t progress = 0;               // changes while this node receives a log or a snapshot
};

// Time has passed, or the view has changed.
struct Tick {};
// The ports are open: the node may join and register.
struct Begin {};
// Output::store is durable. Also the first input, once what the start had to write is durable.
struct DirectoryStored {};
// The first entries of the cluster that Output::bootstrap began are written.
struct Bootstrapped {};

// A snapshot has replaced the state, durably.
struct StateInstalled {};

// The result of one of Output::surveys.
struct Surveyed {
  Endpoint address;
  std::expected<Answer, std::string> result;
};
// Another process has surveyed this one.
struct Questioned {
  Question question;
};
// A Raft message for this node came from `address`, and was not admitted.
struct Contacted {
  Endpoint address;
};
// A member says that the process at `address` has taken this node's place.
struct Displaced {
  Endpoint address;
};

// The result of Output::join.
struct JoinEnded {
  enum class Result : std::uint8_t { kJoined, kRetry, kRefused, kCopy, kRemoved };
  Result result{};
  std::string detail{};
  std::optional<LogIndex> last_removal{};  // with kRetry, for a request that has asked for it
};
// The result of Output::registration.
struct RegistrationEnded {
  std::optional<std::string> error{};
};

// What the archive holds of an earlier cluster. Follows Output::reads_archive, and repeats while it may change.
struct ArchiveRead {
  enum class Result : std::uint8_t {
    kNoData,
    kPending,     // it cannot be read, is being written, or is being restored
    kRefused,     // it has data, and the operator must restore it
    kRestorable,  // its state is ready to replace the directory, and a listing has just shown no newer write
  };
  Result result = Result::kPending;
  std::string detail{};            // for the operator
  std::vector<Endpoint> voters{};  // of that cluster, once they are known
  Remedy remedy{};
};

// The operator states that the old processes are gone for good. Requires: Lifecycle::wait().is_confirmable().
struct Confirmed {};

using Event = std::variant<Tick, Begin, DirectoryStored, Bootstrapped, StateInstalled, Surveyed, Questioned, Contacted,
                           Displaced, JoinEnded, RegistrationEnded, ArchiveRead, Confirmed>;

struct Input {
  const View& view;
  Event event;
};

}  // namespace metasrv::lifecycle
