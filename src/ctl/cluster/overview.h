#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/time.h"
#include "ctl/cluster/choice.h"

// Reads one node's overview of its cluster, and finds the admin ports of the other members.
namespace metasrv::ctl {

struct Member {
  std::uint64_t id = 0;
  std::string raft_address = {};
  bool answers = false;  // if false, the fields from the member's own report are empty
  std::string admin_address = {};
  std::string version = {};
  std::uint64_t term = 0;
  std::uint64_t entries = 0;
  std::uint64_t applied = 0;
  Duration quorum_lost_in = {};    // the time until the member accepts `force-quorum`
  std::string why_not_ready = {};  // empty if the member is ready
  bool runs_upstream = false;      // an upstream node never answers the overview request
};

struct ClusterFinding {
  std::string code;
  std::string severity;
  std::optional<std::uint64_t> node;
  std::string text;  // the description, followed by the remedy
};

// One node's response to /v1/cluster/overview.
struct Overview {
  std::string admin_address = {};
  std::uint64_t self = 0;
  std::string cluster_id = {};               // empty if unknown
  std::optional<std::uint64_t> leader = {};  // set only if the leader has answered
  std::set<std::uint64_t> voters = {};
  std::vector<Member> members = {};
  std::vector<ClusterFinding> findings = {};

  // Returns null if `id` is not a member.
  [[nodiscard]] const Member* Find(std::uint64_t id) const;
};

[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const std::string& admin_address);
// Requires: `node` has answered.
[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const Probe& node);
// Returns the member's admin address, after dialing its advertised host and checking that this member answers there.
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOf(const Member& member, const Overview& overview);
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOfLeader(const Overview& overview);

}  // namespace metasrv::ctl
