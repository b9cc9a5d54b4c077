#include "node/startup.h"

#include <algorithm>
#include <utility>

#include "consensus/quorum.h"
#include "node/describe.h"
#include "node/identity_guard.h"
#include "node/own_requests.h"
#include "sm/read.h"

namespace metasrv::node {
namespace {

constexpr Duration kJoinTimeout = Duration::Seconds(10);
constexpr Duration kJoinPause = Duration::Seconds(1);
constexpr int kJoinAttempts = 3;
constexpr Duration kFirstPause = Duration::Millis(500);
constexpr Duration kLongestPause = Duration::Seconds(5);
constexpr Duration kLonelyPause = Duration::Seconds(5);
constexpr Duration kSilence = Duration::Seconds(10);  // a living voter speaks several times as often

constexpr const char* kHowToReturn =
    "To take a removed node in again, name a member in its `join`, instead of `single`, and start it again";

bool IsRetryable(pb::ForwardError error) { return error != pb::FORWARD_OK && error != pb::FORWARD_REFUSED; }

}  // namespace

Startup::Startup(Context& context, Pump& pump, const sm::Machine& machine, const Addresses& addresses,
                 Forwarder& forwarder, Reads& reads, Relocation& relocation, LastHeard last_heard, Rival rival)
    : context_(context),
      pump_(pump),
      machine_(machine),
      addresses_(addresses),
      forwarder_(forwarder),
      reads_(reads),
      relocation_(relocation),
      last_heard_(std::move(last_heard)),
      rival_(std::move(rival)),
      step_(context.env.loop),
      look_(context.env.loop),
      lonely_(context.env.loop),
      timeout_(context.env.loop) {}

void Startup::Run(Progress progress, Done done) {
  progress_ = std::move(progress);
  done_ = std::move(done);
  stage_ = Stage::kHeld;
  if (!held_) Begin();
}

void Startup::Release() {
  held_ = false;
  if (stage_ == Stage::kHeld) Begin();
}

void Startup::Begin() {
  if (!relocation_.pending()) return BeginJoining();
  stage_ = Stage::kMoving;
  relocation_.Run(
      [this](std::expected<void, std::string> moved) { moved ? BeginJoining() : Finish(std::move(moved)); });
}

void Startup::BeginJoining() {
  const std::string reason = ReasonNotToJoin();
  if (reason.empty()) return Join();
  context_.Info("skip joining, because: " + reason);
  context_.Info("Join result: Err(\"Did not join: " + reason + "\")");
  const bool is_alone = pump_.raft().membership().nodes == NodeSet{context_.id()};
  if (is_alone && !context_.options.join.empty()) {
    progress_(
        "Warning: `join` is not heeded: `raft_dir` holds a cluster whose only member is this node. To join "
        "another one, stop the node and remove that directory");
  }
  StartRegistering();
}

void Startup::After(Duration pause, void (Startup::*step)()) {
  step_.Set(context_.Now() + pause, [this, step] { (this->*step)(); });
}

// --- joining

std::string Startup::ReasonNotToJoin() const {
  if (context_.options.join.empty()) return "--join is empty";
  const bool wants_to_vote = !context_.options.learner && !pump_.raft().membership().IsVoter(context_.id());
  if (!IsMember() || wants_to_vote) return {};
  return "node " + std::to_string(context_.id().value()) + " already in cluster";
}

// The log decides, not the state: after a power cut the state may be far behind, and only with a leader, for which this
// node may be needed, does it catch up.
bool Startup::IsMember() const {
  const Raft& raft = pump_.raft();
  const Membership& membership = raft.membership();
  if (!membership.IsVoter(context_.id())) return membership.Contains(context_.id());
  // A replaced disk that was filled again in part knows of the one before it.
  return raft.CountsDisk(context_.id(), raft.incarnation());
}

void Startup::Join() {
  stage_ = Stage::kJoining;
  LookAtLog();
  JoinNext();
}

void Startup::JoinNext() {
  const auto& addresses = context_.options.join;
  while (join_at_ < addresses.size() && addresses[join_at_] == context_.options.raft_advertise) ++join_at_;
  attempts_ = 0;
  if (join_at_ < addresses.size()) return JoinAttempt();
  if (IsMember() && !was_refused_) {
    // A learner that was to become a voter: it serves as what it is.
    context_.Warn("no member could be asked to make this node a voter; it starts as a learner");
    return StartRegistering();
  }
  std::string asked;
  for (const Endpoint& address : addresses) asked += (asked.empty() ? "" : ", ") + ToString(address);
  std::string errors;
  for (const std::string& error : join_errors_) errors += (errors.empty() ? "" : "; ") + error;
  Finish(std::unexpected("fail to join node-" + std::to_string(context_.id().value()) + " to cluster via [" + asked +
                         "], errors: " + errors));
}

void Startup::JoinAttempt() {
  ++attempts_;
  const Endpoint& address = context_.options.join[join_at_];
  context_.Info("try to join cluster via " + ToString(address) + ", timeout: Some(10s)...");
  context_.env.transport.Call(address, JoinSelf(context_.options, pump_.raft()).SerializeAsString(), kJoinTimeout,
                              context_.lifetime.Guard([this](io::CallEnd end, const std::string& reply) {
                                if (stage_ == Stage::kJoining) OnJoinReply(end, reply);
                              }));
}

void Startup::OnJoinReply(io::CallEnd end, const std::string& bytes) {
  const std::string address = ToString(context_.options.join[join_at_]);
  const std::string no_answer = "no answer from " + address;
  if (end != io::CallEnd::kAnswered) return OnJoinFailed(bytes.empty() ? no_answer : no_answer + ": " + bytes, true);
  pb::ForwardReply reply;
  if (!reply.ParseFromString(bytes)) return OnJoinFailed(no_answer, true);
  if (reply.error() != pb::FORWARD_OK) return OnJoinFailed(reply.detail(), IsRetryable(reply.error()));
  context_.Info("join cluster via " + address + " success");
  OnJoined();
}

void Startup::OnJoined() {
  step_.Cancel();
  context_.Info("Join result: Ok(())");
  must_register_ = true;
  StartRegistering();
}

void Startup::LookAtLog() {
  if (stage_ != Stage::kJoining) return;
  if (pump_.raft().LeaderIsFresh() && !ReasonNotToJoin().empty()) return OnJoined();
  look_.Set(context_.Now() + kFirstPause, [this] { LookAtLog(); });
}

void Startup::OnJoinFailed(const std::string& error, bool retry) {
  context_.Warn(error + " while joining cluster via " + ToString(context_.options.join[join_at_]));
  join_errors_.push_back(error);
  was_refused_ = was_refused_ || !retry;
  if (retry && attempts_ < kJoinAttempts) return After(kJoinPause, &Startup::JoinAttempt);
  ++join_at_;
  JoinNext();
}

void Startup::AskToBeKept() {
  if (IsForgotten()) return Finish(std::unexpected(DescribeRival()));
  lonely_.Set(context_.Now() + kLonelyPause, [this] { AskToBeKept(); });
  const auto& addresses = context_.options.join;
  if (addresses.empty()) return EndIfRemoved();
  const Endpoint& address = addresses[asked_++ % addresses.size()];
  if (address == context_.options.raft_advertise) return;
  const auto on_reply = [this, address](io::CallEnd end, const std::string& bytes) {
    pb::ForwardReply reply;
    const bool kept = end == io::CallEnd::kAnswered && reply.ParseFromString(bytes) && reply.error() == pb::FORWARD_OK;
    if (!kept || stage_ == Stage::kDone) return;
    context_.Info("the cluster has this node as a member, says " + ToString(address));
    lonely_.Cancel();
  };
  context_.env.transport.Call(address, JoinSelf(context_.options, pump_.raft()).SerializeAsString(), kJoinTimeout,
                              context_.lifetime.Guard(on_reply));
}

// The node's own log tells, and a leader that wanted it back would have spoken by now.
void Startup::EndIfRemoved() {
  const Raft& raft = pump_.raft();
  const bool is_listed = raft.membership().configs.empty() || raft.membership().Contains(context_.id());
  if (!is_listed && !raft.LeaderIsFresh()) Finish(std::unexpected(DescribeRemoval()));
}

// --- registering

void Startup::StartRegistering() {
  const Duration patience = context_.options.wait_leader_timeout;
  progress_("Wait for " + DescribeDuration(patience) + " for active leader...");
  pause_ = kFirstPause;
  timeout_.Set(context_.Now() + patience, [this] { OnTimeout(); });
  lonely_.Set(context_.Now() + kLonelyPause, [this] { AskToBeKept(); });
  AwaitLeader();
}

void Startup::AwaitLeader() {
  stage_ = Stage::kAwaitingLeader;
  const std::optional<NodeId> leader = pump_.view().leader;
  if (!leader) return;  // OnView comes back
  // One that does not speak to this node may have removed it.
  if (!pump_.raft().LeaderIsFresh() || relocation_.renaming()) return After(kFirstPause, &Startup::AwaitLeader);
  if (pump_.raft().disk_refused()) return Finish(std::unexpected(DescribeRefusedDisk(context_.id())));
  const bool reachable = *leader == context_.id() || addresses_.Find(*leader);
  if (!reachable) return After(kFirstPause, &Startup::AwaitLeader);
  stage_ = Stage::kRegistering;
  progress_("Leader Id: " + std::to_string(leader->value()));
  progress_("    Metrics: " + DescribeMetrics(pump_.raft().status(), machine_.last_applied()));
  progress_("");
  progress_("Register this node: " + DescribeSelf(context_.options));
  progress_("");
  must_register_ ? Register() : Compare();
}

void Startup::Compare() {
  reads_.Add([this](const ReadResult& read) {
    if (stage_ == Stage::kRegistering) OnRecord(read);
  });
}

// A node that starts where it always was writes nothing.
void Startup::OnRecord(const ReadResult& read) {
  const NodeId self = context_.id();
  const Raft& raft = pump_.raft();
  const bool is_listed = raft.membership().Contains(self);
  if (read.status != ReadStatus::kReady) {
    // A leader that falls silent may have removed this node, and its log not tell yet.
    return is_listed && raft.LeaderIsFresh() ? Register() : After(kFirstPause, &Startup::AwaitLeader);
  }
  // The entry that had let this node join was replaced by another leader's, or an operator let the node leave.
  if (!context_.options.join.empty() && !IsMember()) return Join();
  if (!is_listed) return Finish(std::unexpected(DescribeRemoval()));
  const std::map<NodeId, meta::Node> nodes = sm::ReadNodes(*read.state);
  const auto known = nodes.find(self);
  const pb::Command wanted = AddSelf(context_.options, true);
  const bool up_to_date =
      known != nodes.end() && known->second.SerializeAsString() == wanted.add_node().node().SerializeAsString();
  up_to_date ? OnRegistered(Outcome{}) : Register();
}

void Startup::OnView(const RaftView& view) {
  if (stage_ == Stage::kAwaitingLeader && view.leader) step_.Set(context_.Now(), [this] { AwaitLeader(); });
}

void Startup::Register() {
  forwarder_.Route(RegisterSelf(context_.options), Forwarder::Reach::kAnywhere, [this](const Outcome& outcome) {
    if (stage_ == Stage::kRegistering) OnRegistered(outcome);
  });
}

void Startup::OnRegistered(const Outcome& outcome) {
  if (!outcome.ok()) return RetryRegistering(outcome.reply.detail());
  // The start may have gone on upon a late message of a leader that still counted this disk.
  if (pump_.raft().disk_refused()) return After(kFirstPause, &Startup::AwaitLeader);
  progress_("    Register-node: Ok");
  context_.Info("Register-node Ok");
  Finish({});
}

void Startup::RetryRegistering(const std::string& error) {
  last_error_ = error;
  context_.Warn("Error while registering node: " + error);
  progress_("    Error: " + error);
  progress_("    Sleep " + DescribeDuration(pause_) + " and retry");
  After(pause_, &Startup::AwaitLeader);
  pause_ = std::min(pause_ * 2, kLongestPause);
}

void Startup::OnTimeout() {
  if (!addresses_.UpstreamMembers(pump_.raft().membership(), context_.env.transport).empty()) {
    // The operator replaces one member after the other, and may take a day for it.
    timeout_.Set(context_.Now() + context_.options.wait_leader_timeout, [this] { OnTimeout(); });
    return;
  }
  if (!last_error_.empty() && pump_.view().leader) return Finish(std::unexpected(last_error_));
  Finish(std::unexpected("timeout after " + DescribeDuration(context_.options.wait_leader_timeout) +
                         " when receive an active leader latest: " +
                         DescribeMetrics(pump_.raft().status(), machine_.last_applied()) + ". " + DescribeSilence()));
}

std::string Startup::DescribeRemoval() const {
  return "node " + std::to_string(context_.id().value()) + " was removed from its cluster. " + kHowToReturn;
}

std::string Startup::DescribeRival() const {
  return "node " + std::to_string(context_.id().value()) + " belongs to another cluster than " + rival_() +
         ", which has it as a member. If the others were restored from a backup, restore this node from the same one; "
         "or remove its df_meta, name a member in its `join`, instead of `single`, and start it again";
}

std::string Startup::DescribeSilence() const {
  if (IsForgotten()) return DescribeRival();
  const Membership& membership = pump_.raft().membership();
  const auto answers = [this](NodeId id) { return id == context_.id() || last_heard_(id) > context_.Now() - kSilence; };
  std::string silent;
  for (const NodeId id : membership.Voters()) {
    if (answers(id)) continue;
    const auto endpoint = addresses_.Find(id);
    silent += (silent.empty() ? "" : ", ") + std::to_string(id.value()) + " at " +
              (endpoint ? ToString(*endpoint) : "an unknown address");
  }
  if (membership.configs.empty()) return "No member has sent its log to this node yet";
  if (HasQuorum(membership, answers)) {
    return "A majority of the voters answers, but no leader speaks to this node. Either they elect nobody, and their "
           "logs say why; or they have a leader, and this node does not: it was removed from the cluster. " +
           std::string(kHowToReturn);
  }
  return "A leader needs a majority of the voters, and these do not answer: " + silent +
         ". Start them, or check these addresses and the network between the nodes. If this directory was made of the "
         "backup of a larger cluster, import it again with `--initial-cluster`. If a majority is lost for good, see "
         "\"When the quorum is lost\" in the operations manual";
}

bool Startup::Refuse(const std::string& reason) {
  if (stage_ == Stage::kDone || stage_ == Stage::kIdle) return false;
  relocation_.Stop();
  Finish(std::unexpected(reason));
  return true;
}

void Startup::Finish(std::expected<void, std::string> result) {
  if (stage_ == Stage::kDone || stage_ == Stage::kIdle) return;
  stage_ = Stage::kDone;
  step_.Cancel();
  look_.Cancel();
  lonely_.Cancel();
  timeout_.Cancel();
  std::exchange(done_, nullptr)(std::move(result));
}

void Startup::Stop() {
  relocation_.Stop();
  Finish(std::unexpected("this node is stopping"));
}

}  // namespace metasrv::node
