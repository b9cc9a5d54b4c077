#include "node/startup/identity_guard.h"

#include "common/remedy_action.h"
#include "common/trace.h"
#include "node/describe.h"
#include "node/knobs.h"

namespace metasrv::node {
namespace {

// A leader speaks several times a second.
constexpr Duration kForeignLeaderTimeout = Duration::Seconds(10);

bool IsFromLeader(const Decoded& message) {
  const auto* raft = std::get_if<Message>(&message.body);
  return raft != nullptr && std::holds_alternative<AppendRequest>(*raft);
}

// The sender is a leader or a candidate.
bool LeadsOrCampaigns(const Decoded& message) {
  const auto* raft = std::get_if<Message>(&message.body);
  return IsFromLeader(message) || (raft != nullptr && std::holds_alternative<VoteRequest>(*raft)) ||
         std::holds_alternative<pb::SnapshotOffer>(message.body) ||
         std::holds_alternative<pb::SnapshotChunk>(message.body);
}

}  // namespace

std::string DescribeRefusedDisk(NodeId node) {
  return "node " + std::to_string(node.value()) +
         " is not counted: the cluster knows it with another data directory than this one";
}

IdentityGuard::Verdict IdentityGuard::Check(const Decoded& message, const lifecycle::Lifecycle& lifecycle) {
  // Two nodes may have been given one address by mistake: a node never answers in another's name.
  if (message.to != context_.id()) {
    WarnOnce(message.from, "a message for node " + std::to_string(message.to.value()) +
                               " arrived here and was dropped: two nodes seem to have the raft address " +
                               ToString(context_.options.raft_advertise));
    return Verdict::kMisrouted;
  }
  if (message.from == context_.id()) {
    const bool own = message.incarnation == driver_.raft().incarnation();
    if (!own) {
      WarnOnce(message.from, "a message came from another process that runs as node " +
                                 std::to_string(message.from.value()) + ", at " + ToString(message.sender) +
                                 "; every node needs an id of its own");
    }
    return Verdict::kMisrouted;
  }
  if (message.is_older_leader) {
    WarnOnce(message.from, DescribeOlderRelease("node " + std::to_string(message.from.value())));
    return Verdict::kMisrouted;
  }
  if (lifecycle.SeeksCluster(driver_.raft())) return Verdict::kEarly;
  const lifecycle::PeerClassifier kinship = lifecycle.classifier(driver_.raft());
  const ClusterId cluster = lifecycle::ClusterOfSender(message.cluster, message.incarnation, kinship.cluster().value());
  if (kinship.Admits({message.from, message.incarnation, cluster, LeadsOrCampaigns(message)}))
    return Verdict::kAdmitted;
  context_.Emit({TraceKind::kForeignCluster, message.from.value(), message.cluster.value(), {}});
  // A fork and its parent have the same members, and neither has replaced the other.
  const std::optional<Fork>& fork = driver_.raft().membership().identity.fork;
  const bool is_parent = fork ? fork->parent == message.cluster : kinship.is_forked();
  if (IsFromLeader(message) && !message.forked && !is_parent) {
    foreign_leader_ = "node " + std::to_string(message.from.value()) + " at " + ToString(message.sender);
    foreign_leader_until_ = context_.Now() + kForeignLeaderTimeout;
  }
  WarnOnce(message.from, "messages of node " + std::to_string(message.from.value()) + " at " +
                             ToString(message.sender) +
                             " are dropped: it belongs to another cluster. Check its raft_dir and its address");
  return Verdict::kForeign;
}

std::optional<std::string> IdentityGuard::ForeignLeader() const {
  return context_.Now() < foreign_leader_until_ ? std::optional(foreign_leader_) : std::nullopt;
}

std::optional<pb::Displaced> IdentityGuard::WhyDisplaced(const Decoded& message,
                                                         const std::optional<Endpoint>& known) const {
  const Raft& raft = driver_.raft();
  const Membership& membership = raft.membership();
  const Incarnation recorded = membership.identity.Recorded(message.from);
  const auto entry = raft.membership_id();
  const bool settled = entry && entry->index < raft.commit_end();
  const bool elsewhere = known && *known != message.sender;
  if (!settled || !elsewhere || recorded == Incarnation() || recorded == message.incarnation) return std::nullopt;
  pb::Displaced displaced;
  displaced.set_incarnation(message.incarnation.value());
  displaced.set_host(known->host);
  displaced.set_port(known->port);
  *displaced.mutable_membership() = ToProto(*entry);
  return displaced;
}

bool IdentityGuard::IsDisplaced(const pb::Displaced& displaced) const {
  const Raft& raft = driver_.raft();
  const auto known = raft.membership_id();
  return Incarnation(displaced.incarnation()) == raft.incarnation() &&
         (!known || *known < FromProto(displaced.membership()));
}

void IdentityGuard::OnTrace(const TraceEvent& event) {
  const NodeId node(event.a);
  if (event.kind == TraceKind::kDiskRefused) {
    return WarnOnce(context_.id(), WithAdvice(DescribeRefusedDisk(context_.id()),
                                              {Remedy::Action::kMoveDataAwayAndJoin}, context_.options.site));
  }
  if (event.kind == TraceKind::kForeignDisk) {
    const std::string name = "node " + std::to_string(event.a);
    return WarnOnce(node, name +
                              " answers with another data directory than the cluster knows it with; what it says "
                              "does not count. An empty one is filled and counted again when " +
                              name +
                              " is started with --join. If so many directories are lost that no leader can be "
                              "elected, only `databend-metactl import --initial-cluster` brings the cluster back");
  }
  if (event.kind == TraceKind::kDiskLied) {
    context_.Warn("node " + std::to_string(event.a) + " has lost entries that its disk had reported as stored (" +
                  std::to_string(event.b) +
                  " were acknowledged). They are sent again; replace the disk: it does not keep what it promises");
  }
}

void IdentityGuard::WarnOnce(NodeId from, const std::string& cause) {
  if (warned_.size() >= knobs.stranger_warnings_max || !warned_.emplace(from, cause).second) return;
  context_.Warn(cause);
}

}  // namespace metasrv::node
