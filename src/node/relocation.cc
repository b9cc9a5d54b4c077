#include "node/relocation.h"

#include <algorithm>
#include <utility>

#include "common/prng.h"
#include "node/disk_name.h"
#include "node/own_requests.h"

namespace metasrv::node {
namespace {

constexpr Duration kIdentifyTimeout = Duration::Seconds(2);
// A change of the membership may take longer; then the log tells that it is done.
constexpr Duration kJoinTimeout = Duration::Seconds(3);
constexpr Duration kPause = Duration::Millis(500);
// A machine that was switched off refuses no connection, it just does not answer; neither does one behind a broken
// link.
constexpr Duration kDeadSilence = Duration::Seconds(30);
// A leader takes a node that has just died for alive for a moment.
constexpr Duration kCopyCertain = Duration::Seconds(4);

bool IsNobody(io::CallEnd end) { return end == io::CallEnd::kNobody; }

constexpr const char* kHowToSeparate =
    "To make a cluster of its own of the copy, export it with `databend-metactl export --raft-dir` and prepare new "
    "directories with `databend-metactl restore --initial-cluster`";

}  // namespace

std::optional<Move> FindMove(const FormerLife& life, const Endpoint& here) {
  if (!life.address || *life.address == here) return std::nullopt;
  if (life.membership.nodes.size() < 2) return Move{.from = *life.address, .name = life.disk};
  const Incarnation recorded = life.membership.identity.Recorded(life.node);
  const bool is_learner = !life.membership.IsVoter(life.node);
  const bool is_named_here = IsNamedAt(life.disk, here);
  // It counts here already; only the address is still to be registered.
  if (is_named_here && life.disk == recorded) return std::nullopt;
  Move move{*life.address, recorded, life.disk, is_learner, recorded != Incarnation()};
  if (recorded == Incarnation()) move.former = life.disk;
  // Where no disk is recorded, those count for a voter that were not started empty.
  if (recorded == Incarnation() && !is_learner) move.former = MakeIncarnation(life.disk.value(), false);
  if (is_named_here) return move;
  const std::uint64_t content = life.last ? MixHash(life.last->term.value(), life.last->index.value()) : 0;
  move.name = NameDisk(MixHash(move.former.value(), content), here, true);
  return move;
}

pb::ProcessIdentity IdentityOf(const Context& context, const Pump& pump) {
  pb::ProcessIdentity identity;
  identity.set_node_id(context.id().value());
  identity.set_incarnation(pump.raft().incarnation().value());
  // Of the newest membership: after a start nothing may be known to be committed.
  identity.set_cluster_id(pump.raft().membership().identity.cluster.value());
  identity.set_life(Prng(context.env.random_seed).Fork("life").Next());
  return identity;
}

std::string DescribeCopy(NodeId node, const Endpoint& here, const Endpoint& there) {
  const std::string id = std::to_string(node.value());
  return "node " + id + " runs at " + ToString(there) + ", and this process at " + ToString(here) +
         " has a copy of its data directory: two processes can not be one node. Stop the other one first if node " +
         id + " is to move here. " + kHowToSeparate;
}

void CheckOwnAddress(Context& context, const Pump& pump, std::function<void(const std::string& reason)> on_other) {
  const auto on_answer = [&context, &pump, on_other = std::move(on_other)](io::CallEnd end, const std::string& bytes) {
    pb::ForwardReply reply;
    if (end != io::CallEnd::kAnswered || !reply.ParseFromString(bytes)) return;
    const pb::ProcessIdentity self = IdentityOf(context, pump);
    const pb::ProcessIdentity& there = reply.process();
    const bool is_same_node =
        self.cluster_id() != 0 && there.cluster_id() == self.cluster_id() && there.node_id() == self.node_id();
    if (!is_same_node || there.life() == self.life()) return;
    on_other("another process runs as node " + std::to_string(self.node_id()) + " at " +
             ToString(context.options.raft_advertise) +
             ", where this one says that it is reached: this one has a copy of the other's data directory, or the name "
             "leads to the wrong machine. If the node is to move here, stop the other one and correct the name. " +
             kHowToSeparate);
  };
  context.env.transport.Call(context.options.raft_advertise, WhoIsThere().SerializeAsString(), kIdentifyTimeout,
                             context.lifetime.Guard(on_answer));
}

Relocation::Relocation(Context& context, const Pump& pump, const Addresses& addresses, std::optional<Move> move,
                       KeepName keep_name)
    : context_(context),
      pump_(pump),
      addresses_(addresses),
      move_(std::move(move)),
      name_here_(move_ ? move_->name : Incarnation()),
      keep_name_(std::move(keep_name)),
      timer_(context.env.loop),
      look_(context.env.loop),
      rename_(context.env.loop) {}

void Relocation::Run(Done done) {
  done_ = std::move(done);
  give_up_ = context_.Now() + context_.options.wait_leader_timeout;
  context_.Info("node " + std::to_string(context_.id().value()) + " was at " + ToString(move_->from) +
                " and is started at " + ToString(context_.options.raft_advertise) +
                ": asking whether the process there still runs");
  if (move_->former != Incarnation()) look_.Set(context_.Now() + kPause, [this] { LookAtLog(); });
  AskOldAddress();
}

void Relocation::AskOldAddress() {
  context_.env.transport.Call(move_->from, WhoIsThere().SerializeAsString(), kIdentifyTimeout,
                              context_.lifetime.Guard([this](io::CallEnd end, const std::string& bytes) {
                                if (done_) OnOldAddress(end, bytes);
                              }));
}

void Relocation::OnOldAddress(io::CallEnd end, const std::string& bytes) {
  pb::ForwardReply reply;
  const bool answered = end == io::CallEnd::kAnswered && reply.ParseFromString(bytes) && reply.has_process();
  const pb::ProcessIdentity self = IdentityOf(context_, pump_);
  // Both addresses lead here.
  if (answered && reply.process().life() == self.life()) return KeepFormerName();
  const Incarnation theirs(reply.process().incarnation());
  const bool same_cluster = self.cluster_id() == 0 || reply.process().cluster_id() == self.cluster_id();
  const bool is_original =
      answered && reply.process().node_id() == self.node_id() && (same_cluster || theirs == move_->former);
  if (is_original) {
    return Finish(std::unexpected(DescribeCopy(context_.id(), context_.options.raft_advertise, move_->from)));
  }
  const Instant now = context_.Now();
  if (!silent_since_) silent_since_ = now;
  if (!IsNobody(end) && !answered) gone_since_.reset();
  if ((IsNobody(end) || answered) && !gone_since_) gone_since_ = now;
  if (move_->former == Incarnation()) return Finish({});
  now < *silent_since_ + context_.options.moved_after ? EndRound() : AskToBeCounted();
}

std::vector<Endpoint> Relocation::OtherMembers() const {
  std::vector<Endpoint> members = context_.options.join;
  for (const NodeId id : pump_.raft().membership().nodes) {
    if (const auto known = addresses_.Find(id)) members.push_back(*known);
  }
  std::erase(members, context_.options.raft_advertise);
  std::erase(members, move_->from);
  std::ranges::sort(members);
  members.erase(std::ranges::unique(members).begin(), members.end());
  return members;
}

void Relocation::AskToBeCounted() {
  const Raft& raft = pump_.raft();
  const auto leader =
      raft.LeaderIsFresh() && pump_.view().leader ? addresses_.Find(*pump_.view().leader) : std::nullopt;
  targets_ = leader ? std::vector{*leader} : OtherMembers();
  met_leader_ = leader.has_value();  // also when its answer is lost
  AskNextMember();
}

void Relocation::AskNextMember() {
  if (targets_.empty()) return EndRound();
  const Endpoint target = targets_.back();
  targets_.pop_back();
  pb::ForwardRequest request = JoinSelf(context_.options, pump_.raft());
  if (!move_->is_learner) request.mutable_join()->set_learner(false);
  request.mutable_join()->set_former_incarnation((move_->is_recorded ? move_->former : kUnknownDisk).value());
  context_.env.transport.Call(target, request.SerializeAsString(), kJoinTimeout,
                              context_.lifetime.Guard([this](io::CallEnd end, const std::string& bytes) {
                                if (done_) OnAnswer(end, bytes);
                              }));
}

void Relocation::OnAnswer(io::CallEnd end, const std::string& bytes) {
  pb::ForwardReply reply;
  if (end != io::CallEnd::kAnswered || !reply.ParseFromString(bytes)) return AskNextMember();
  if (reply.error() == pb::FORWARD_OK) {
    context_.Info("the leader knows where this node is now");
    return Finish({});
  }
  last_answer_ = reply.detail();
  // A member may go on taking somebody for the leader who is not, and then tells that no answer came.
  const bool no_leader = reply.error() == pb::FORWARD_NO_LEADER || reply.error() == pb::FORWARD_TOO_MANY_HOPS ||
                         reply.error() == pb::FORWARD_UNREACHABLE || reply.error() == pb::FORWARD_UNKNOWN;
  if (no_leader) return AskNextMember();
  // A leader of an older version refuses whoever has another address; it goes by the former name alone.
  met_leader_ = reply.error() != pb::FORWARD_REFUSED;
  if (reply.error() != pb::FORWARD_COPY) {
    copy_since_.reset();
    return EndRound();
  }
  if (!copy_since_) copy_since_ = context_.Now();
  if (context_.Now() < *copy_since_ + kCopyCertain) return EndRound();
  Finish(std::unexpected(DescribeCopy(context_.id(), context_.options.raft_advertise, move_->from)));
}

bool Relocation::IsGoneFor(Duration span) const {
  const Instant now = context_.Now();
  return (gone_since_ && now >= *gone_since_ + span) || (silent_since_ && now >= *silent_since_ + kDeadSilence);
}

bool Relocation::MayVote() const { return !move_ || move_->former == Incarnation() || IsGoneFor(Duration()); }

void Relocation::LookAtLog() {
  const bool is_recorded = pump_.raft().membership().identity.Recorded(context_.id()) == name_here_;
  if (is_recorded && !renaming_) return Finish({});
  look_.Set(context_.Now() + kPause, [this] { LookAtLog(); });
}

void Relocation::EndRound() {
  const std::optional<Duration> alone_after = context_.options.moved_alone_after;
  const bool may_have_leader = met_leader_ || pump_.raft().LeaderIsFresh() || renaming_;
  leaderless_rounds_ = may_have_leader ? 0 : leaderless_rounds_ + 1;
  if (leaderless_rounds_ > 1 && alone_after && IsGoneFor(*alone_after)) {
    context_.Info("nothing answers at " + ToString(move_->from) + ": this node goes on as the member that it was");
    return KeepFormerName();
  }
  if (context_.Now() >= give_up_) {
    return Finish(std::unexpected("node " + std::to_string(context_.id().value()) + " was at " + ToString(move_->from) +
                                  ", which does not answer, and no leader could take it in at " +
                                  ToString(context_.options.raft_advertise) +
                                  (last_answer_.empty() ? "" : " (" + last_answer_ + ")") +
                                  ". Start the other members, or start this one at its old address"));
  }
  timer_.Set(context_.Now() + kPause, [this] { AskOldAddress(); });
}

void Relocation::KeepFormerName() {
  if (move_->former == Incarnation()) return Finish({});
  look_.Cancel();
  Rename(move_->former, [this] {
    if (done_) Announce();
  });
}

void Relocation::Announce() {
  const std::vector<Endpoint> members = OtherMembers();
  if (members.empty() || context_.Now() >= give_up_) return Finish({});
  untold_ = members.size();
  const pb::ForwardRequest request = RegisterSelf(context_.options);
  for (const Endpoint& member : members) {
    context_.env.transport.Call(member, request.SerializeAsString(), kJoinTimeout,
                                context_.lifetime.Guard([this](io::CallEnd end, const std::string& bytes) {
                                  if (done_) OnTold(end, bytes);
                                }));
  }
}

void Relocation::OnTold(io::CallEnd end, const std::string& bytes) {
  pb::ForwardReply reply;
  if (end == io::CallEnd::kAnswered && reply.ParseFromString(bytes) && reply.error() == pb::FORWARD_OK) {
    return Finish({});
  }
  // A leader had begun to exchange the disk ids, and could not end it.
  was_taken_out_ = was_taken_out_ || reply.error() == pb::FORWARD_NOT_A_MEMBER;
  if (--untold_ > 0) return;
  // The leader may have recorded a former name that never reached this node's log.
  const bool is_refused = pump_.raft().disk_refused() && !move_->is_recorded && !renaming_;
  if (std::exchange(was_taken_out_, false) || is_refused) return AskToBeCounted();
  timer_.Set(context_.Now() + kPause, [this] { Announce(); });
}

void Relocation::OnRefused(Incarnation recorded) {
  if (renaming_ || recorded == Incarnation() || recorded != name_here_) return;
  renaming_ = true;
  rename_.Set(context_.Now(), [this, recorded] { Rename(recorded, [] {}); });
}

void Relocation::Rename(Incarnation name, std::function<void()> then) {
  renaming_ = true;
  keep_name_(name, context_.lifetime.Guard([this, then = std::move(then)] {
    renaming_ = false;
    then();
  }));
}

void Relocation::Finish(std::expected<void, std::string> result) {
  timer_.Cancel();
  look_.Cancel();
  if (result) move_.reset();
  std::exchange(done_, nullptr)(std::move(result));
}

void Relocation::Stop() {
  timer_.Cancel();
  look_.Cancel();
  rename_.Cancel();
  done_ = nullptr;
}

}  // namespace metasrv::node
