#include "ctl/status_findings.h"

#include <charconv>
#include <cstdint>
#include <string_view>

namespace metasrv::ctl {
namespace {

// More than what is on its way to a member that keeps up.
constexpr std::uint64_t kFarBehind = 5000;

// Of "id=2 raft=..": 2.
std::uint64_t IdOf(const std::string& member) {
  std::uint64_t id = 0;
  std::from_chars(member.data() + std::string_view("id=").size(), member.data() + member.size(), id);
  return id;
}

std::string RemedyWithoutLeader(const meta::ClusterStatus& status) {
  const bool needs_nobody = status.voters_size() == 1 && IdOf(status.voters(0)) == status.id();
  if (needs_nobody) {
    return "it is the only voter, and its disk is probably full or hangs; its log says what is wrong";
  }
  return "start the voters that do not run, a majority is needed; the logs of those that run say why they do not lead";
}

// Of "T1-N2.345": 345.
std::uint64_t IndexOf(const std::string& log_id) {
  std::uint64_t index = 0;
  const std::size_t dot = log_id.rfind('.');
  if (dot != std::string::npos) std::from_chars(log_id.data() + dot + 1, log_id.data() + log_id.size(), index);
  return index;
}

}  // namespace

std::vector<std::string> FindTroubles(const meta::ClusterStatus& status) {
  std::vector<std::string> findings;
  if (status.has_waiting()) return {status.waiting()};
  if (status.voters().empty()) {
    return {"this node belongs to no cluster yet: let it found one with `single`, or name a member in `join`"};
  }
  if (!status.has_leader()) {
    findings.push_back("this node knows no leader, so that nothing can be written: " + RemedyWithoutLeader(status));
  }
  if (status.voters_size() == 2) {
    findings.emplace_back("with two voters, the failure of either stops all writes: let a third node join");
  }
  if (!status.is_leader()) return findings;
  for (const std::string& member : status.voters()) {
    const std::uint64_t id = IdOf(member);
    const auto matched = status.replication().find(id);
    const std::uint64_t index = matched == status.replication().end() ? 0 : IndexOf(matched->second);
    if (index + kFarBehind >= status.last_log_index()) continue;
    findings.push_back("node " + std::to_string(id) + " is " + std::to_string(status.last_log_index() - index) +
                       " entries behind: look whether it runs, and how fast its disk and its network are");
  }
  return findings;
}

}  // namespace metasrv::ctl
