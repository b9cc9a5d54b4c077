#pragma once

#include <cstddef>
#include <deque>
#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lifecycle/base/join_plan.h"
#include "node/driver/raft_driver.h"
#include "node/outcome.h"
#include "node/peers/addresses.h"
#include "node/requests/waiting.h"

namespace metasrv::node {

class Forwarder;

// A pair commits nothing until it counts a voter's new directory. That join must pass the requests that wait for it.
[[nodiscard]] bool RepairsPair(const pb::ForwardRequest& request, const Raft& raft);

// Join and leave, as the leader serves them (administration.md §2.2, §2.4): a record in the node table and a membership
// change. Requests for different nodes run side by side, consensus puts their changes in order; those for one node
// follow one another, and a repeated request joins the one that is there. Only a leave overtakes: it cancels the
// pending joins of its node.
class Members {
 public:
  Members(Context& context, RaftDriver& driver, Addresses& addresses, Forwarder& forwarder);

  // `examine` is HistoryCheck::Examine. Must be set before the first request.
  using Examine = std::function<bool(NodeId node, const Endpoint& address, const pb::HistoryQuery& query)>;
  void SetExamine(Examine examine) { examine_ = std::move(examine); }

  void Serve(pb::ForwardRequest request, OutcomeDone done);
  // Removes the records of the parent's nodes that a fork has left behind. The founder appends these removals behind
  // the fork's first entry, so a crash can lose them; clients would then find the parent's nodes in the node table.
  void CompleteFork();
  void OnMembershipDone(const MembershipDone& done);
  void Stop();

  // Makes this node the only voter and forgets all others (docs/recover/force-quorum.md). `done` gets
  // the reason why not, or nothing.
  void ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done);

  // Changes the membership without touching the node table; for the bootstrap (export-format.md §10.7).
  using ChangeDone = std::move_only_function<void(const MembershipDone&)>;
  void Change(NodeId node, MembershipGoal goal, ChangeDone done);
  // As above; `change.id` is chosen here.
  void Change(ChangeMembership change, ChangeDone done);

 private:
  struct Request {
    pb::ForwardRequest body;
    std::vector<OutcomeDone> waiting;
    bool started = false;
    std::deque<lifecycle::JoinStep> steps;  // join: that are still to do
    bool added_record = false;              // join: the node table had none before
    bool was_no_member = false;             // leave
  };
  using RequestPtr = std::shared_ptr<Request>;

  [[nodiscard]] Outcome TellLastRemoval(NodeId node) const;
  void StartReady();
  // The first request that has not started and need not wait for an earlier one.
  [[nodiscard]] RequestPtr NextToStart() const;
  void StartJoin(const RequestPtr& request, bool table_is_current);
  [[nodiscard]] lifecycle::JoinFacts FactsFor(const lifecycle::JoinRequest& join, bool table_is_current) const;
  void NextJoinStep(const RequestPtr& request);
  void OnJoinFailed(const RequestPtr& request, const MembershipDone& ended);
  void StartLeave(const RequestPtr& request);
  void OnForced(const MembershipDone& ended, const std::function<void(std::expected<void, std::string>)>& done);
  void OnLeft(const RequestPtr& request, const MembershipDone& ended);
  // With `is_removal`, the state fences off the node's earlier join requests.
  void RemoveRecord(NodeId node, bool is_removal, OutcomeDone done);
  [[nodiscard]] bool IsLeaving(NodeId node) const;
  void Finish(const RequestPtr& request, const Outcome& outcome);
  [[nodiscard]] Outcome ToOutcome(const MembershipDone& ended, const std::string& what) const;
  // "3 at host:port, 4", for people.
  [[nodiscard]] std::string Describe(const NodeSet& nodes) const;
  [[nodiscard]] Membership Effective() const { return driver_.raft().status().membership; }

  Context& context_;
  RaftDriver& driver_;
  Addresses& addresses_;
  Forwarder& forwarder_;
  Examine examine_;
  std::list<RequestPtr> requests_;  // in order of arrival
  Waiting<RequestId, ChangeDone> changes_;
};

}  // namespace metasrv::node
