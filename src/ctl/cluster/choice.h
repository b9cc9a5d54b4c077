#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "ctl/cluster/via.h"

// Which node serves a command (metactl.md §1.3). The choice is pure; probe.h collects its input.
namespace metasrv::ctl {

// What one endpoint has said about itself.
struct Probe {
  enum class State : std::uint8_t {
    kAnswered,
    kPortClosed,
    kUnreachable,
    kRejected,  // the address, the login or TLS is wrong, so a retry cannot help
  };

  Address address = {};  // after an answer, only the port that has answered
  State state = State::kUnreachable;
  std::string error = {};

  std::optional<std::uint64_t> id = {};  // none: the node has not told its status, and the fields below are empty
  std::string cluster_id = {};           // empty: not known
  std::string cluster_name = {};
  std::uint64_t term = 0;
  bool is_member = false;
  bool has_leader = false;  // it leads, or has heard its leader within an election timeout
  bool leads = false;
  bool lacks_state = false;  // its state is corrupt or not filled yet
  bool runs_upstream = false;
  bool has_archive = false;
  std::optional<std::uint64_t> command_bytes_max = {};
  std::string admin_address = {};                             // as the node has it in its configuration
  std::multimap<std::uint64_t, Address> members = {};         // by id, at their advertised hosts
  std::map<std::uint64_t, std::string> unknown_members = {};  // set by ChooseNode if no member serves

  [[nodiscard]] bool has_answered() const { return state == State::kAnswered; }
  [[nodiscard]] bool serves() const { return is_member && has_leader; }
};

// What a command is about to do with the node.
struct Purpose {
  bool changes = false;         // it writes, so the cluster must be beyond doubt
  bool needs_leader = false;    // it goes on to the leader
  bool needs_overview = false;  // it judges the whole cluster, which an upstream node cannot describe
};

struct Choice {
  std::size_t index = 0;  // into the probes
  std::string warning = {};
};

// Chooses a member that has a leader, of the highest term, because a deposed leader may not know of its successor yet.
// Without one it chooses a member, and then any node that has answered. Among equals it prefers a usable state, and
// then the first one.
// Errors: no node has answered, or a change cannot tell which of several clusters is meant.
[[nodiscard]] std::expected<Choice, std::string> Choose(std::span<const Probe> probes, Purpose purpose);

// Whether `other`, which is not among the endpoints, belongs to the cluster of `node`. Upstream and the admin ports of
// releases up to 5 tell no cluster id; `other` must then be the member that `node` lists at that address.
[[nodiscard]] bool IsOfSameCluster(const Probe& node, const Probe& other);

// Returns the errors, by id, of the members of `node` at whose address a process runs that has not told its status.
// Such a member may have a leader.
[[nodiscard]] std::map<std::uint64_t, std::string> FindUnknownMembers(const Probe& node, std::span<const Probe> probes);

// "NAME (id ID)", as far as these are known.
[[nodiscard]] std::string ClusterTitle(const Probe& node);

}  // namespace metasrv::ctl
