#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ctl/terminal/terminal.h"

namespace metasrv::client {
class MetaClient;
}  // namespace metasrv::client

// From the address of any node to its cluster: the members, and their admin ports.
namespace metasrv::ctl {

// Addresses of nodes, separated by commas. `admin` wins if it is not empty.
struct Via {
  std::string grpc = {};
  std::string admin = {};
};

struct Member {
  std::uint64_t id = 0;
  std::string raft_address = {};
  bool answers = false;  // the fields below are empty without an answer
  std::string admin_address = {};
  std::string version = {};
  std::uint64_t term = 0;
  std::uint64_t entries = 0;
  std::uint64_t applied = 0;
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
  std::string cluster_id = {};  // empty: not known
  std::string cluster_name = {};
  std::optional<std::uint64_t> leader = {};  // one that answers
  std::set<std::uint64_t> voters = {};
  std::vector<Member> members = {};
  std::vector<ClusterFinding> findings = {};

  // Null: it is no member.
  [[nodiscard]] const Member* Find(std::uint64_t id) const;
};

// A client of the first of `addresses` that accepts the login.
struct Connected {
  std::string address;
  std::shared_ptr<client::MetaClient> client;
};
[[nodiscard]] std::expected<Connected, std::string> Connect(const std::string& addresses);

// Of the first node that answers.
[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const Via& via);
// Checks that the address leads to that member: a loopback address may lead to another node from here.
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOf(const Member& member, const Overview& overview);
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOfLeader(const Overview& overview);

// Print which cluster a command is about to change.
[[nodiscard]] CommandResult NameCluster(const Connected& node, const Terminal& terminal);
void NameCluster(const Overview& overview, const Terminal& terminal);

}  // namespace metasrv::ctl
