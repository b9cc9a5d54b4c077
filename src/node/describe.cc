#include "node/describe.h"

namespace metasrv::node {
namespace {

std::string Optional(const std::optional<LogId>& id) { return id ? "Some(" + ToString(*id) + ")" : "None"; }

std::string Group(const NodeSet& set) {
  std::string out = "{";
  for (const NodeId id : set) out += (out.size() > 1 ? "," : "") + std::to_string(id.value()) + ":EmptyNode";
  return out + "}";
}

std::string DescribeMembership(const RaftStatus& status) {
  std::string voters;
  for (const NodeSet& config : status.membership.configs) voters += (voters.empty() ? "" : ",") + Group(config);
  std::string learners;
  for (const NodeId id : status.membership.Learners()) {
    learners += (learners.empty() ? "" : ",") + std::to_string(id.value()) + ":EmptyNode";
  }
  return "{log_id:" + Optional(status.membership_id) + ", {voters:[" + voters + "], learners:[" + learners + "]}}";
}

}  // namespace

std::string DescribeMetrics(const RaftStatus& status, const std::optional<LogId>& last_applied) {
  const std::string last_log = status.last ? "Some(" + std::to_string(status.last->index.value()) + ")" : "None";
  return "id=" + std::to_string(status.id.value()) + ", " + ToString(status.role) +
         ", term=" + std::to_string(status.hard_state.term.value()) + ", last_log=" + last_log +
         ", last_applied=" + Optional(last_applied) + ", membership=" + DescribeMembership(status);
}

std::string DescribeOlderRelease(const std::string& peer) {
  return peer + " runs a release before 6: upgrade all nodes one release at a time, or stop them all and upgrade them";
}

}  // namespace metasrv::node
