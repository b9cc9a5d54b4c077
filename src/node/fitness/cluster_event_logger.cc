#include "node/fitness/cluster_event_logger.h"

#include <utility>

#include "common/join.h"

namespace metasrv::node {
namespace {

std::string NodeText(NodeId id) { return "node " + std::to_string(id.value()); }
std::string TermText(Term term) { return "term " + std::to_string(term.value()); }

std::string ListText(const NodeSet& ids) { return ids.empty() ? "none" : JoinIds(ids, ", "); }

const char* ReasonText(HandOverReason reason) {
  switch (reason) {
    case HandOverReason::kOperator: break;
    case HandOverReason::kStopping: return "before it stops";
    case HandOverReason::kSlowDisk: return "because its disk is slower than those of a quorum";
    case HandOverReason::kFullDisk: return "because its disk is full";
    case HandOverReason::kLowSpace: return "because it is short of disk space";
  }
  return "on request";
}

}  // namespace

void ClusterEventLogger::OnMessage(NodeId from, const Message& message) {
  if (const auto* order = std::get_if<TimeoutNow>(&message)) transfer_term_ = Term(order->term.value() + 1);
  if (const auto* vote = std::get_if<VoteRequest>(&message); vote != nullptr && vote->transfer)
    transfer_term_ = vote->term;
  if (from == last_.leader) is_disconnected_ = false;
}

ClusterEventLogger::Loss ClusterEventLogger::WhySteppedDown(const RaftView& view) const {
  const Raft& raft = driver_.raft();
  if (last_.successor && view.term > last_.term) {
    return {"it transferred leadership to " + NodeText(*last_.successor) + " " + ReasonText(transfer_.reason()),
            transfer_.reason() == HandOverReason::kOperator || transfer_.reason() == HandOverReason::kStopping};
  }
  if (view.term > last_.term) return {"another voter has begun " + TermText(view.term)};
  if (!raft.membership().IsVoter(context_.id())) return {"it was removed from the voters", true};
  if (raft.quarantined()) return {"its state is quarantined"};
  if (!raft.CanLead()) return {"its disk is full or stalled"};
  return {"no quorum of the voters has answered within the election timeout"};
}

ClusterEventLogger::Loss ClusterEventLogger::WhyLeaderLost(const RaftView& view) const {
  if (view.term > last_.term && view.term == transfer_term_) return {"it transfers leadership", true};
  if (is_disconnected_) return {"its connection was closed"};
  // A learner receives no vote request, so it cannot distinguish a leadership transfer from a failure.
  if (view.term > last_.term)
    return {"a voter has begun " + TermText(view.term), !driver_.raft().membership().IsVoter(context_.id())};
  return {"it has sent nothing within the election timeout"};
}

void ClusterEventLogger::OnView(const RaftView& view) {
  const bool has_changed = view.leader != last_.leader || view.term != last_.term;
  if (has_changed && last_.leader) {
    const Loss loss = last_.leads ? WhySteppedDown(view) : WhyLeaderLost(view);
    has_incident_ = !loss.is_planned;
    is_disconnected_ = false;
    Log((last_.leads ? "stepped down as" : "lost " + NodeText(*last_.leader) + " as") + " the leader of " +
        TermText(last_.term) + ": " + loss.cause);
  }
  if (has_changed && view.leader) {
    Log((view.leads ? "was elected" : "follows " + NodeText(*view.leader) + ",") + " the leader of " +
        TermText(view.term));
    has_incident_ = false;
  } else if (view.term != last_.term && driver_.raft().status().role == RoleName::kCandidate) {
    context_.Info("is a candidate in " + TermText(view.term));
  }
  last_ = view;
}

void ClusterEventLogger::OnMembership(const Entry& entry) {
  if (entry.membership->IsJoint()) return;
  context_.Info("membership at entry " + std::to_string(entry.id.index.value()) + ": voters " +
                ListText(entry.membership->Voters()) + "; learners " + ListText(entry.membership->Learners()));
}

void ClusterEventLogger::Log(std::string line) const {
  if (has_incident_) {
    context_.Warn(std::move(line));
  } else {
    context_.Info(std::move(line));
  }
}

}  // namespace metasrv::node
