#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "ctl/online/cluster/via.h"

// Chooses the node that serves a command (metactl.md §1.3). These functions do no I/O; probe.h collects their input.
namespace metasrv::ctl {

// The result of asking one endpoint for its status.
struct Probe {
  enum class State : std::uint8_t {
    kAnswered,
    kPortClosed,
    kUnreachable,
    kRejected,  // the address, the login or TLS is wrong, so a retry cannot help
  };

  Address address = {};  // after an answer, this holds only the port that answered
  State state = State::kUnreachable;
  std::string error = {};

  std::optional<std::uint64_t> id = {};  // nullopt if no status was received; the fields below are then empty
  std::string cluster_id = {};           // empty if unknown
  std::string cluster_name = {};
  std::uint64_t term = 0;
  std::uint64_t last_log_index = 0;  // only the client port tells it
  bool is_member = false;
  bool has_leader = false;  // the node leads, or has heard from its leader within an election timeout
  bool leads = false;
  bool lacks_state = false;  // the node's state machine is corrupt or not filled yet
  bool runs_upstream = false;
  bool has_archive = false;
  std::optional<std::uint64_t> command_bytes_max = {};
  std::string admin_address = {};                      // as written in the node's configuration
  std::multimap<std::uint64_t, Address> members = {};  // the members' advertised addresses, by node id
  // The errors of the members whose status could not be read, by node id. ChooseNode sets this if it finds no leader.
  std::map<std::uint64_t, std::string> unknown_members = {};

  [[nodiscard]] bool has_answered() const { return state == State::kAnswered; }
  [[nodiscard]] bool serves() const { return is_member && has_leader; }
};

// What a command needs from the node that it calls.
struct Purpose {
  bool changes = false;         // the command writes, so it must be clear which cluster is meant
  bool needs_leader = false;    // the leader runs the command, so it is the best node to ask
  bool needs_overview = false;  // the command needs the cluster overview, which upstream nodes lack
};

struct Choice {
  std::size_t index = 0;  // the index of the chosen probe
  std::string warning = {};
};

// Chooses a member that has a leader. The highest term wins, because a deposed leader may not know of its successor
// yet. If no member has a leader, it chooses any member, and failing that any node that has answered. Ties go to a node
// with a usable state machine, and then to the first probe.
// Errors: no node has answered, or a writing command cannot tell which of several clusters is meant.
[[nodiscard]] std::expected<Choice, std::string> Choose(std::span<const Probe> probes, Purpose purpose);

// Returns whether `other`, which is not among the endpoints, belongs to the cluster of `node`. Upstream's nodes report
// no cluster id; `other` must then be the member that `node` lists at that address.
[[nodiscard]] bool IsOfSameCluster(const Probe& node, const Probe& other);

// Returns the probe errors, by node id, of the members of `node` at whose address a process is running but has not
// reported its status. Such a member may have a leader.
[[nodiscard]] std::map<std::uint64_t, std::string> FindUnknownMembers(const Probe& node, std::span<const Probe> probes);

// Returns "NAME (id ID)", without the parts that are unknown.
[[nodiscard]] std::string ClusterTitle(const Probe& node);

}  // namespace metasrv::ctl
