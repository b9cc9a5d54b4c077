#include "node/requests/members.h"

#include <algorithm>
#include <utility>

#include "common/join.h"
#include "common/refusals.h"
#include "node/knobs.h"
#include "node/requests/forward.h"
#include "node/startup/wire.h"

namespace metasrv::node {
namespace {

bool IsSameChange(const pb::ForwardRequest& a, const pb::ForwardRequest& b) {
  if (a.has_join() && b.has_join()) {
    return a.join().node_id() == b.join().node_id() && a.join().learner() == b.join().learner() &&
           a.join().incarnation() == b.join().incarnation() && a.registers() == b.registers() &&
           a.join().last_removal() == b.join().last_removal();
  }
  return a.has_leave() && b.has_leave() && a.leave().node_id() == b.leave().node_id();
}

NodeId NodeOf(const pb::ForwardRequest& request) {
  return NodeId(request.has_join() ? request.join().node_id() : request.leave().node_id());
}

Outcome Refusal(lifecycle::JoinRefusal refusal, const lifecycle::JoinRequest& join, const lifecycle::JoinFacts& facts) {
  using lifecycle::JoinRefusal;
  const std::string id = std::to_string(join.node.value());
  switch (refusal) {
    case JoinRefusal::kOtherCluster:
      return Failed(pb::FORWARD_REFUSED, "node " + id +
                                             " can not join: its data directory belongs to another cluster. "
                                             "Move its df_meta away and start it again");
    case JoinRefusal::kAddressInUse:
      return Failed(pb::FORWARD_REFUSED, "address " + ToString(join.address) + " is already used by node " +
                                             std::to_string(facts.other_user->value()));
    case JoinRefusal::kIdRecordedElsewhere:
      return Failed(pb::FORWARD_REFUSED, "node id " + id + " is already a voter at " + ToString(*facts.recorded) +
                                             "; choose another id, or let that node leave first");
    case JoinRefusal::kIdAnswersElsewhere:
      return Failed(pb::FORWARD_REFUSED, "node id " + id + " is already a voter at " + ToString(*facts.known) +
                                             "; give the new node another id, or remove the old one first");
    case JoinRefusal::kCopy: return Failed(pb::FORWARD_COPY, "the process at its old address still runs");
    case JoinRefusal::kNeededForQuorum:
      return Failed(pb::FORWARD_IN_PROGRESS, "the cluster has no quorum without node " + id);
    case JoinRefusal::kRemoved: break;
  }
  return Failed(pb::FORWARD_NOT_A_MEMBER, "node " + id + " has left the cluster");
}

bool IsLocal(const Endpoint& address) {
  return address.host == "localhost" || address.host == "::1" || address.host.starts_with("127.");
}

// Each side dials the other's advertised address, so either may be the cause of a failed join.
std::string AdviceForAddresses(const Endpoint& joiner, const Endpoint& leader) {
  std::string text = ", " + ToString(joiner) + ", which is the new node's `raft_advertise_host` and `raft_api_port`";
  if (!IsLocal(leader) && !IsLocal(joiner)) return text;
  const bool is_leader = IsLocal(leader);
  const std::string side = is_leader ? "the leader" : "the new node";
  return text + ". Other machines cannot reach " + side + " at " + (is_leader ? leader : joiner).host +
         ": if the two are on different ones, set `raft_advertise_host` of " + side +
         " to a name that leads there, and start it again";
}

}  // namespace

bool RepairsPair(const pb::ForwardRequest& request, const Raft& raft) {
  return request.has_join() && ReplacesVoter(DecodeJoin(request), raft) && raft.membership().Voters().size() == 2;
}

Members::Members(Context& context, RaftDriver& driver, Addresses& addresses, Forwarder& forwarder)
    : context_(context), driver_(driver), addresses_(addresses), forwarder_(forwarder), changes_(context) {}

void Members::Serve(pb::ForwardRequest request, OutcomeDone done) {
  if (driver_.stopped()) return done(Stopped());
  if (request.join().asks_last_removal()) return done(TellLastRemoval(NodeOf(request)));
  const auto last = std::find_if(requests_.rbegin(), requests_.rend(),
                                 [&](const RequestPtr& known) { return NodeOf(known->body) == NodeOf(request); });
  if (last != requests_.rend() && IsSameChange((*last)->body, request)) {
    (*last)->waiting.push_back(std::move(done));
    return StartReady();
  }
  if (requests_.size() >= knobs.member_requests_max * (RepairsPair(request, driver_.raft()) ? 2 : 1)) {
    return done(Failed(pb::FORWARD_BUSY, "too many nodes are joining and leaving at once"));
  }
  CompleteFork();  // The removals must precede the request's change of members in the log.
  const RequestPtr& added = requests_.emplace_back(std::make_shared<Request>());
  added->body = std::move(request);
  added->waiting.push_back(std::move(done));
  StartReady();
}

// A new leader may not have applied the last removal yet, so it answers for a non-member only when it has applied an
// entry of its own term. For a member it answers at once, because a pair commits nothing until that member has joined.
Outcome Members::TellLastRemoval(NodeId node) const {
  Outcome outcome = Failed(pb::FORWARD_IN_PROGRESS, "the leader has not applied its log yet");
  const bool is_current = driver_.machine().last_applied().value_or(LogId()).term == driver_.raft().term();
  if (is_current || driver_.raft().membership().Contains(node))
    outcome.reply.set_last_removal(driver_.machine().LastRemovalOf(node).value());
  return outcome;
}

Members::RequestPtr Members::NextToStart() const {
  for (auto at = requests_.begin(); at != requests_.end(); ++at) {
    const pb::ForwardRequest& body = (*at)->body;
    const bool must_wait = std::any_of(requests_.begin(), at, [&body](const RequestPtr& earlier) {
      return NodeOf(earlier->body) == NodeOf(body) && (body.has_join() || earlier->body.has_leave());
    });
    if (!(*at)->started && (!must_wait || RepairsPair(body, driver_.raft()))) return *at;
  }
  return nullptr;
}

// A request may end while it starts, and another one become ready.
void Members::StartReady() {
  while (const RequestPtr request = driver_.stopped() ? nullptr : NextToStart()) {
    request->started = true;
    request->body.has_join() ? StartJoin(request, false) : StartLeave(request);
  }
}

// --- joining

lifecycle::JoinFacts Members::FactsFor(const lifecycle::JoinRequest& join, bool table_is_current) const {
  // The leader of a pair applies nothing until it has replaced the other voter's directory, so its log decides.
  lifecycle::JoinFacts facts{.recorded = addresses_.Recorded(join.node, driver_.raft().log(), driver_.applied_end()),
                             .known = addresses_.Find(join.node),
                             .other_user = addresses_.OtherUserOf(join.address, join.node),
                             .last_removal = driver_.machine().LastRemovalOf(join.node),
                             .table_is_current = table_is_current};
  for (const RequestPtr& other : requests_) {
    const bool joins = other->started && other->body.has_join() && NodeOf(other->body) != join.node;
    if (joins && EndpointOf(other->body.join()) == join.address) facts.other_user = NodeOf(other->body);
  }
  return facts;
}

void Members::StartJoin(const RequestPtr& request, bool table_is_current) {
  if (!driver_.leads()) return Finish(request, Failed(pb::FORWARD_NO_LEADER, "this node does not lead any more"));
  const pb::JoinRequest& body = request->body.join();
  if (body.port() == 0 || body.port() > UINT16_MAX || body.host().empty()) {
    return Finish(request, Failed(pb::FORWARD_REFUSED, "the address to join with is not usable"));
  }
  const lifecycle::JoinRequest join = DecodeJoin(request->body);
  const lifecycle::JoinFacts facts = FactsFor(join, table_is_current);
  const auto plan = PlanJoin(join, driver_.raft(), facts);
  // A cluster whose volumes were rolled back lacks the nodes that had joined later, although it has removed none.
  const bool is_unknown = !plan && plan.error() == lifecycle::JoinRefusal::kRemoved && facts.last_removal == LogIndex();
  if (is_unknown && body.has_history() && examine_(join.node, join.address, body.history())) {
    return Finish(request, Failed(pb::FORWARD_IN_PROGRESS,
                                  "the leader lacks entries that node " + std::to_string(join.node.value()) + " has"));
  }
  if (!plan) return Finish(request, Refusal(plan.error(), join, facts));
  if (ReplacesVoter(join, driver_.raft())) {
    context_.Info("node " + std::to_string(join.node.value()) +
                  " asks with a new data directory: it counts again once it has caught up");
  }
  if (plan->uses_address && !facts.recorded && facts.last_removal != LogIndex()) {
    context_.Warn("node " + std::to_string(join.node.value()) + " was removed at entry " +
                  std::to_string(facts.last_removal.value()) + ", and returns from " + ToString(join.address) +
                  ": it was started with a plain `join`, or on a new directory");
  }
  if (plan->uses_address) addresses_.Learn(join.node, join.address);
  request->steps.assign(plan->steps.begin(), plan->steps.end());
  NextJoinStep(request);
}

void Members::NextJoinStep(const RequestPtr& request) {
  if (request->steps.empty()) return Finish(request, Outcome{});
  const lifecycle::JoinStep step = request->steps.front();
  request->steps.pop_front();
  const lifecycle::JoinRequest join = DecodeJoin(request->body);
  // The removal of a pair's voter cannot commit until kReplace has counted that voter's new directory.
  if (IsLeaving(join.node) && step != lifecycle::JoinStep::kReplace) {
    return Finish(request,
                  Failed(pb::FORWARD_IN_PROGRESS, "node " + std::to_string(join.node.value()) + " is being removed"));
  }
  if (step != lifecycle::JoinStep::kRecord) {
    return Change(ChangeFor(step, join), [this, request, step](const MembershipDone& ended) {
      if (!Succeeded(step, ended.result)) return OnJoinFailed(request, ended);
      step == lifecycle::JoinStep::kAwaitNodeTable ? StartJoin(request, true) : NextJoinStep(request);
    });
  }
  const pb::JoinRequest& body = request->body.join();
  AdvertisedAddresses published;
  if (body.has_grpc_api_advertise_address()) published.client_address = body.grpc_api_advertise_address();
  if (body.has_raft_tls_advertise_address()) published.tls_address = body.raft_tls_advertise_address();
  request->added_record = !addresses_.table().contains(join.node);
  // The record of an earlier attempt may name an address that was wrong.
  forwarder_.Write(
      AddNode(join.node, join.address, published, !request->added_record), Forwarder::Reach::kHere,
      [this, request](const Outcome& written) { written.ok() ? NextJoinStep(request) : Finish(request, written); });
}

void Members::OnJoinFailed(const RequestPtr& request, const MembershipDone& ended) {
  const NodeId node = NodeOf(request->body);
  Outcome outcome = ToOutcome(ended, "node " + std::to_string(node.value()) + " can not join");
  const lifecycle::JoinRequest join = DecodeJoin(request->body);
  if (ended.result == MembershipResult::kNotCaughtUp)
    *outcome.reply.mutable_detail() += AdviceForAddresses(join.address, context_.options.raft_advertise);
  // A directory with entries would take the loss of its record for a removal, and give up.
  const bool leaves_record = request->added_record && outcome.reply.error() == pb::FORWARD_REFUSED && join.is_empty;
  // The name of a node that asks for itself may not resolve here yet, so it is worth another attempt.
  if (ended.result == MembershipResult::kNotCaughtUp && join.directory != Incarnation() &&
      !lifecycle::HasLiteralHost(join.address)) {
    outcome.reply.set_error(pb::FORWARD_IN_PROGRESS);
  }
  if (!leaves_record || Effective().Contains(node)) return Finish(request, outcome);
  RemoveRecord(node, /*is_removal=*/false, [this, request, outcome](const Outcome&) { Finish(request, outcome); });
}

// --- leaving

void Members::CompleteFork() {
  const Raft& raft = driver_.raft();
  if (!driver_.leads() || !raft.membership().identity.fork) return;
  // After a later change of members, a record may be that of a node which is joining again.
  if (raft.membership_id() != raft.membership().identity.fork->entry) return;
  NodeSet stale;
  for (const FormerAddress& former : raft.membership().identity.fork->former) {
    const auto is_for_node = [&](const RequestPtr& request) { return NodeOf(request->body) == former.node; };
    if (raft.membership().Contains(former.node) || std::ranges::any_of(requests_, is_for_node)) continue;
    const auto recorded = addresses_.Recorded(former.node, raft.log(), driver_.applied_end());
    if (recorded == former.address && !addresses_.IsBeingRemoved(former.node)) stale.push_back(former.node);
  }
  // These nodes may still follow the fork, so they are not fenced off.
  for (const NodeId node : stale) RemoveRecord(node, /*is_removal=*/false, [](const Outcome&) {});
}

void Members::StartLeave(const RequestPtr& request) {
  const NodeId node = NodeOf(request->body);
  context_.Info("check can_leave: id: " + std::to_string(node.value()));
  if (!Effective().Contains(node)) {
    context_.Info("no need to leave: node " + std::to_string(node.value()) + " is not a member");
    request->was_no_member = !addresses_.table().contains(node);
  }
  if (node == context_.id()) {
    return Finish(request,
                  Failed(pb::FORWARD_REFUSED, "fail to leave: can not leave id=" + std::to_string(node.value()) +
                                                  " via itself, source: " + kLeaveViaSelf));
  }
  Change(node, MembershipGoal::kAbsent, [this, request](const MembershipDone& ended) { OnLeft(request, ended); });
}

void Members::OnLeft(const RequestPtr& request, const MembershipDone& ended) {
  const NodeId node = NodeOf(request->body);
  if (ended.result != MembershipResult::kDone) {
    return Finish(request, ToOutcome(ended, "node " + std::to_string(node.value()) + " can not leave"));
  }
  RemoveRecord(node, /*is_removal=*/true, [this, request](const Outcome& removed) { Finish(request, removed); });
}

void Members::RemoveRecord(NodeId node, bool is_removal, OutcomeDone done) {
  pb::Command command = RemoveNode(node);
  command.set_is_removal(is_removal);
  forwarder_.Write(std::move(command), Forwarder::Reach::kHere, std::move(done));
}

bool Members::IsLeaving(NodeId node) const {
  return std::ranges::any_of(requests_, [node](const RequestPtr& request) {
    return request->started && request->body.has_leave() && NodeOf(request->body) == node;
  });
}

// --- the last resort

void Members::ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done) {
  const RequestId id = driver_.NextRequestId();
  if (driver_.stopped()) return done(std::unexpected("this node is stopping"));
  changes_.Add(
      id, [this, done = std::move(done)](const MembershipDone& ended) { OnForced(ended, done); }, Instant::Never());
  // The lost voters may have issued seqs that this log lacks. Without them log time may lag, so the wall clock counts
  // too.
  const WallMillis now = std::max(driver_.log_clock().Peek(Effective()), context_.env.clock.WallNow());
  driver_.Feed(metasrv::ForceSingleVoter{id, driver_.SeqRaise(now)});
}

void Members::OnForced(const MembershipDone& ended, const std::function<void(std::expected<void, std::string>)>& done) {
  if (ended.result == MembershipResult::kLeaderAlive) {
    return done(std::unexpected("there is a leader, or was one a moment ago: the quorum is not lost"));
  }
  if (ended.result != MembershipResult::kDone) return done(std::unexpected("this node is not a voter"));
  NodeSet others;
  for (const auto& [id, node] : addresses_.table()) {
    if (id != context_.id()) others.push_back(id);
  }
  context_.Warn("AUDIT: an operator made node " + std::to_string(context_.id().value()) +
                " the only voter; given up for good: " + Describe(others) +
                ". Move their df_meta away before they join again");
  for (NodeId other : others) RemoveRecord(other, /*is_removal=*/true, [](const Outcome&) {});
  done({});
}

// --- answering

std::string Members::Describe(const NodeSet& nodes) const {
  return JoinTexts(nodes, ", ", [this](NodeId node) {
    const auto endpoint = addresses_.Find(node);
    return std::to_string(node.value()) + (endpoint ? " at " + ToString(*endpoint) : "");
  });
}

Outcome Members::ToOutcome(const MembershipDone& ended, const std::string& what) const {
  switch (ended.result) {
    case MembershipResult::kDone: return Outcome{};
    case MembershipResult::kNotLeader: return Failed(pb::FORWARD_NO_LEADER, what + ": this node does not lead");
    case MembershipResult::kInProgress:
      return Failed(pb::FORWARD_IN_PROGRESS, what + ": the cluster is already undergoing a configuration change");
    case MembershipResult::kNotCaughtUp:
      return Failed(pb::FORWARD_REFUSED, what + ": it did not catch up in time; check that the leader, node " +
                                             Describe({context_.id()}) + ", can reach the address it joins with");
    case MembershipResult::kLostLeadership:
      return Failed(pb::FORWARD_UNKNOWN, what + ": leadership was lost meanwhile");
    case MembershipResult::kRefused: return Failed(pb::FORWARD_REFUSED, what + ": it is the last voter");
    case MembershipResult::kLeaderAlive: break;  // not an answer to a change
    case MembershipResult::kOtherDisk:
      return Failed(pb::FORWARD_REFUSED, what + ": it votes with another data directory");
    case MembershipResult::kSilentDisk:
      return Failed(pb::FORWARD_IN_PROGRESS,
                    what + ": its new data directory has not answered the leader yet; ask again");
    case MembershipResult::kNoQuorum:
      return Failed(pb::FORWARD_REFUSED, what +
                                             ": the voters that remain would have no quorum, because these can not "
                                             "be reached: " +
                                             Describe(ended.unreachable) + "; bring them back, or remove them first");
  }
  return Failed(pb::FORWARD_REFUSED, what);
}

// The record's reply is nobody's business: the answer only says how it went.
void Members::Finish(const RequestPtr& request, const Outcome& outcome) {
  const auto found = std::find(requests_.begin(), requests_.end(), request);
  if (found == requests_.end()) return;
  requests_.erase(found);
  Outcome answer;
  answer.reply.set_error(outcome.reply.error());
  answer.reply.set_detail(outcome.reply.detail());
  answer.reply.set_was_no_member(request->was_no_member);
  answer.stopped = outcome.stopped;
  for (OutcomeDone& done : std::exchange(request->waiting, {})) done(answer);
  StartReady();
}

void Members::Change(NodeId node, MembershipGoal goal, ChangeDone done) {
  Change(ChangeMembership{{}, node, goal, {}}, std::move(done));
}

void Members::Change(ChangeMembership change, ChangeDone done) {
  change.id = driver_.NextRequestId();
  if (driver_.stopped()) return done({.id = change.id, .result = MembershipResult::kLostLeadership, .unreachable = {}});
  changes_.Add(change.id, std::move(done), Instant::Never());
  driver_.Feed(change);
}

void Members::OnMembershipDone(const MembershipDone& ended) {
  if (auto done = changes_.Take(ended.id)) (*done)(ended);
}

void Members::Stop() {
  changes_.Drain();
  for (const RequestPtr& request : std::list(requests_)) {
    Finish(request, request->started ? Failed(pb::FORWARD_UNKNOWN, "this node stopped") : Stopped());
  }
}

}  // namespace metasrv::node
