#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/time.h"
#include "ctl/cluster/choice.h"

// From one node to its cluster: the members, and their admin ports.
namespace metasrv::ctl {

struct Member {
  std::uint64_t id = 0;
  std::string raft_address = {};
  bool answers = false;  // the fields below are empty without an answer
  std::string admin_address = {};
  std::string version = {};
  std::uint64_t term = 0;
  std::uint64_t entries = 0;
  std::uint64_t applied = 0;
  Duration quorum_lost_in = {};    // until it accepts `force-quorum`
  std::string why_not_ready = {};  // empty: it is ready
  bool runs_upstream = false;      // which is why it does not answer
};

struct ClusterFinding {
  std::string code;
  std::string severity;
  std::optional<std::uint64_t> node;
  std::string text;  // with the remedy
};

// /v1/cluster/overview of one node.
struct Overview {
  std::string admin_address = {};
  std::uint64_t self = 0;
  std::string cluster_id = {};               // empty: not known
  std::optional<std::uint64_t> leader = {};  // one that answers
  std::set<std::uint64_t> voters = {};
  std::vector<Member> members = {};
  std::vector<ClusterFinding> findings = {};

  // Null: it is no member.
  [[nodiscard]] const Member* Find(std::uint64_t id) const;
};

[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const std::string& admin_address);
// Requires: `node` has answered.
[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const Probe& node);
// Dials the member at its advertised host, and checks that the address leads to it.
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOf(const Member& member, const Overview& overview);
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOfLeader(const Overview& overview);

}  // namespace metasrv::ctl
