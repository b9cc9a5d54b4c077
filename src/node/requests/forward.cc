#include "node/requests/forward.h"

#include <algorithm>
#include <utility>

#include "node/leader_retry.h"
#include "node/requests/members.h"
#include "sm/admission.h"
#include "sm/growth.h"
#include "sm/later_operations.h"
#include "sm/layout.h"
#include "sm/operation_traits.h"
#include "sm/validate.h"

namespace metasrv::node {
namespace {

// Pause before a request that another node refused is tried again.
constexpr Duration kRetryPause = Duration::Millis(50);
// ... and one whose leader could not be connected to (grpc-api.md §3.2). Less when another one is known before.
constexpr Duration kReconnectPause = Duration::Seconds(1);
constexpr Duration kReconnectTimeout = Duration::Seconds(20);
// Longest time between two batches, unless the disk takes longer.
constexpr Duration kGatherMax = Duration::Millis(1);
// Two batches of this size among the last three show concurrent clients, which write again as soon as they are
// answered. A single one follows any stall, and a wait would prolong that stall.
constexpr std::size_t kLargeBatch = 4;
// Replaces kGatherMax for concurrent clients, because it must outlast the commit of their batch.
constexpr Duration kConcurrentGatherMax = Duration::Millis(2);

}  // namespace

Forwarder::Forwarder(Context& context, RaftDriver& driver, Proposals& proposals, Members& members, Reads& reads,
                     const Addresses& addresses, const Space& space)
    : context_(context),
      driver_(driver),
      proposals_(proposals),
      members_(members),
      reads_(reads),
      addresses_(addresses),
      space_(space),
      gather_timer_(context.env.loop),
      waiting_(context, [this](JobPtr job) { Retry(std::move(job)); }) {}

void Forwarder::Write(pb::Command command, Reach reach, OutcomeDone done) {
  pb::ForwardRequest request;
  request.set_hops(1);
  *request.mutable_write() = std::move(command);
  Route(std::move(request), reach, std::move(done));
}

void Forwarder::Route(pb::ForwardRequest request, Reach reach, OutcomeDone done) {
  const std::size_t bytes = request.write().ByteSizeLong();
  if (auto refusal = Refuse(request, bytes)) {
    if (request.has_write()) ++failed_writes_;
    return done(std::move(*refusal));
  }
  ++(request.has_write() ? pending_writes_ : pending_changes_);
  const Instant now = context_.Now();
  auto job = std::make_unique<Job>();
  job->bytes = bytes;
  pending_bytes_.Add(job->bytes);
  job->request = std::move(request);
  job->reach = reach;
  job->give_up = now + context_.options.leader_wait;
  job->deadline = now + context_.options.write_timeout;
  // The second wait is as long as the first, as in upstream.
  const Duration retry = std::max(context_.options.leader_wait, LeaderRetry(context_.options));
  job->leaderless_until = reach == Reach::kHere ? job->give_up : std::min(job->deadline, job->give_up + retry);
  job->reconnect_until = std::min(job->deadline, now + kReconnectTimeout);
  job->done = std::move(done);
  Attempt(std::move(job));
}

std::optional<Outcome> Forwarder::Refuse(const pb::ForwardRequest& request, std::size_t bytes) const {
  if (driver_.stopped()) return Stopped();
  if (!request.has_write() && !request.has_join() && !request.has_leave())
    return Failed(pb::FORWARD_REFUSED, "unknown request");
  if (!request.has_write()) {
    const std::size_t limit = context_.options.pending_changes_max * (RepairsPair(request, driver_.raft()) ? 2 : 1);
    if (pending_changes_ < limit) return std::nullopt;
    return Failed(pb::FORWARD_BUSY, "too many changes of the membership are waiting");
  }
  if (auto reason = sm::WhyInvalid(request.write())) return Failed(pb::FORWARD_REFUSED, *reason);
  if (auto invalid = sm::WhyNotAdmitted(request.write())) return Failed(pb::FORWARD_REFUSED, invalid->Text());
  if (bytes > context_.options.command_bytes_max) {
    return Failed(pb::FORWARD_REFUSED,
                  "the command is larger than " + std::to_string(context_.options.command_bytes_max) + " bytes");
  }
  // What makes room still gets in when nothing else does.
  const bool grows = sm::MayGrow(request.write());
  const bool too_many = pending_writes_ >= context_.options.pending_writes_max * (grows ? 1 : 2);
  const bool too_much = grows && !pending_bytes_.Admits(bytes);
  if (too_many || too_much) return Failed(pb::FORWARD_BUSY, "too many writes are waiting");
  return std::nullopt;
}

void Forwarder::Attempt(JobPtr job) {
  if (driver_.stopped()) return Finish(std::move(job), Stopped());
  if (driver_.view().successor) {
    // Nothing was started: it goes to whoever leads once the hand-over has ended.
    context_.Emit({TraceKind::kWriteHeld, 0, 0, {}});
    const Instant give_up = job->give_up;
    return Park(std::move(job), Failed(pb::FORWARD_NO_LEADER, "leadership is being handed over"), give_up);
  }
  if (LeadsWithStalledDisk()) {
    const Instant retry_at = context_.Now() + kRetryPause;
    return Park(std::move(job), Failed(pb::FORWARD_BUSY, "the leader's disk has stalled"), retry_at);
  }
  if (driver_.leads()) return MustConfirmFeatures(*job) ? ConfirmFeatures(std::move(job)) : RunHere(std::move(job));
  const std::optional<NodeId> leader = driver_.view().leader;
  const bool last_stop = job->request.hops() == 0 && job->reach == Reach::kAnywhere;
  if (!leader) {
    constexpr const char* kNoLeader = "can not forward any more: need to forward but no known leader";
    if (space_.BlocksService()) return Finish(std::move(job), Failed(pb::FORWARD_NO_SPACE, *space_.Shortage()));
    // The node that passed it on waits and tries again; waiting here as well would add up.
    if (last_stop) return Finish(std::move(job), Failed(pb::FORWARD_NO_LEADER, kNoLeader));
    const Instant give_up = job->give_up = std::max(job->give_up, job->leaderless_until);
    return Park(std::move(job), Failed(pb::FORWARD_NO_LEADER, kNoLeader), give_up);
  }
  if (last_stop) {
    Outcome outcome = Failed(pb::FORWARD_TOO_MANY_HOPS, "max number of forward reached");
    outcome.reply.set_leader(leader->value());
    return Finish(std::move(job), std::move(outcome));
  }
  if (job->reach == Reach::kHere) {
    Outcome outcome = Failed(pb::FORWARD_NO_LEADER, "node " + std::to_string(leader->value()) + " leads");
    outcome.reply.set_leader(leader->value());
    return Finish(std::move(job), std::move(outcome));
  }
  MustConfirmFeatures(*job) ? ConfirmFeatures(std::move(job)) : PassOn(std::move(job), *leader);
}

// A follower checks too, because a leader of an older release would skip the operation and apply the others. The local
// state suffices only to admit a write, and only once it has all entries of earlier leaders.
bool Forwarder::MustConfirmFeatures(const Job& job) const {
  const pb::Command& command = job.request.write();
  if (job.has_features || !sm::AnyOperation(command, sm::IsLaterOperation)) return false;
  const bool is_current = driver_.applier().machine().last_applied().value_or(LogId()).term == driver_.view().term;
  return !is_current || sm::DisabledOperationError(command, context_.env.state_store);
}

// Clients do not retry this refusal, so a node that lags must not give it.
void Forwarder::ConfirmFeatures(JobPtr job) {
  reads_.Add(Reads::View::kFull, [this, job = std::move(job)](const ReadResult& view) mutable {
    if (view.status == ReadStatus::kStopped) return Finish(std::move(job), Stopped());
    if (view.status != ReadStatus::kReady) {
      return Finish(std::move(job), Failed(pb::FORWARD_BUSY, "this node cannot confirm which features are on"));
    }
    if (auto reason = sm::DisabledOperationError(job->request.write(), *view.state)) {
      // Upstream has a status code for its own feature.
      const bool lacks_cascades = sm::AnyOperation(job->request.write(), sm::IsCascadeOperation) &&
                                  !view.state->Get(sm::FeatureRow(sm::kCascadeFeature));
      return Finish(std::move(job), Failed(lacks_cascades ? pb::FORWARD_FEATURE_OFF : pb::FORWARD_REFUSED, *reason));
    }
    job->has_features = true;
    Attempt(std::move(job));
  });
}

// Such a leader only serves reads. Writes that it took would time out, be resent, and all take effect after the stall.
bool Forwarder::LeadsWithStalledDisk() const { return driver_.leads() && driver_.raft().disk() == DiskLevel::kStalled; }

void Forwarder::RunHere(JobPtr job) {
  if (!job->request.has_write()) {
    pb::ForwardRequest request = job->request;
    return members_.Serve(std::move(request), [this, job = std::move(job)](Outcome outcome) mutable {
      outcome.reply.set_leader(context_.id().value());
      Finish(std::move(job), std::move(outcome));
    });
  }
  if (auto refusal = RefuseOutdatedRecord(*job)) return Finish(std::move(job), std::move(*refusal));
  if (auto reason = space_.WhyRefused(job->request.write())) {
    return Finish(std::move(job), Failed(pb::FORWARD_NO_SPACE, std::move(*reason)));
  }
  queued_bytes_ += job->bytes;
  queued_.push_back(std::move(job));
  writers_ = std::max(writers_, pending_writes_);
  ProposeSoon();
}

// The node table must follow the membership, which may have changed since a write to it was decided.
std::optional<Outcome> Forwarder::RefuseOutdatedRecord(const Job& job) const {
  // The removal of a record can outlast this leader's term, and the node may have joined again under another leader.
  if (job.reach == Reach::kHere && job.request.write().has_remove_node()) {
    const NodeId node(job.request.write().remove_node().node_id());
    if (!driver_.raft().membership().Contains(node)) return std::nullopt;
    return Failed(pb::FORWARD_IN_PROGRESS, "node " + std::to_string(node.value()) + " has joined again meanwhile");
  }
  // A node that has not heard of its removal must not register, because no leader would remove that record.
  if (!job.request.registers()) return std::nullopt;
  const NodeId node(job.request.write().add_node().node_id());
  if (driver_.raft().membership().Contains(node)) return std::nullopt;
  return Failed(pb::FORWARD_NOT_A_MEMBER, "node " + std::to_string(node.value()) + " is not a member of the cluster");
}

// Whatever else waits for this turn of the loop comes along.
void Forwarder::ProposeSoon() {
  if (std::exchange(propose_posted_, true)) return;
  context_.env.loop.Post(context_.lifetime.Guard([this] {
    propose_posted_ = false;
    ProposeOrGather();
  }));
}

// Group commit (decision 0019): writes that arrive while a batch is in flight form the next one. They wait until
// that batch is durable here or committed without this disk, and briefly while it is uncommitted, so that batches to
// distant peers still overlap. After a batch of concurrent clients they also wait briefly for those clients' next
// writes, which would otherwise cost a second batch.
bool Forwarder::ShouldGather() const {
  if (!driver_.leads() || LeadsWithStalledDisk()) return false;
  if (driver_.raft().IsLogBacklogged()) return true;
  // More than consensus would take on must not pile up here: it refuses the rest at once.
  if (!driver_.HasRoomFor(queued_bytes_)) return false;
  const bool expects_more = driver_.committing() || (has_concurrent_clients() && queued_.size() < writers_);
  return driver_.IsStoringNextCommit() || (expects_more && context_.Now() < gather_until_);
}

void Forwarder::ProposeOrGather() {
  if (queued_.empty()) return;
  if (!ShouldGather()) return ProposeQueued();
  // A wait for the disk ends in OnQuiet.
  if (driver_.IsStoringNextCommit() || driver_.raft().IsLogBacklogged()) return;
  gather_timer_.SetAtLatest(gather_until_, [this] { ProposeOrGather(); });
}

void Forwarder::OnQuiet() {
  if (driver_.leads()) return ProposeOrGather();
  if (!queued_.empty()) ProposeSoon();
}

void Forwarder::ProposeQueued() {
  gather_timer_.Cancel();
  queued_bytes_ = 0;
  was_large_ <<= 1U;
  was_large_[0] = queued_.size() >= kLargeBatch;
  gather_until_ = context_.Now() + (has_concurrent_clients() ? kConcurrentGatherMax : kGatherMax);
  writers_ = pending_writes_;
  auto jobs = std::exchange(queued_, {});
  if (!driver_.leads() || driver_.view().successor || LeadsWithStalledDisk()) {
    for (JobPtr& job : jobs) Attempt(std::move(job));
    return;
  }
  std::vector<LocalWrite> writes;
  writes.reserve(jobs.size());
  for (JobPtr& job : jobs) {
    LocalWrite& write = writes.emplace_back();
    write.command = std::move(*job->request.mutable_write());
    write.deadline = job->deadline;
    write.done = [this, job = std::move(job)](Outcome&& outcome) mutable {
      Finish(std::move(job), std::move(outcome));
    };
  }
  proposals_.Propose(std::move(writes));
}

void Forwarder::PassOn(JobPtr job, NodeId leader) {
  const std::optional<Endpoint> endpoint = addresses_.Find(leader);
  const Instant retry_at = context_.Now() + kRetryPause;
  if (!endpoint)
    return Park(std::move(job), Failed(pb::FORWARD_NO_LEADER, "the leader's address is not known"), retry_at);
  const std::uint64_t call = ++last_waiting_;
  const Duration timeout = std::max(job->deadline - context_.Now(), Duration::Millis(1));
  const std::uint32_t hops = job->request.hops();
  job->request.set_hops(hops - 1);
  job->request.set_cluster_id(context_.cluster.value());
  std::string bytes = job->request.SerializeAsString();
  job->request.set_hops(hops);
  job->asked = leader;
  waiting_.Add(call, std::move(job), Instant::Never());  // the transport ends the call
  context_.env.transport.CallInBulk(
      *endpoint, std::move(bytes), timeout,
      context_.lifetime.Guard([this, call](io::CallEnd end, const std::string& text) { OnReply(call, end, text); }));
}

void Forwarder::OnReply(std::uint64_t call, io::CallEnd end, const std::string& text) {
  JobPtr job = waiting_.Take(call).value_or(nullptr);
  if (!job) return;
  const NodeId asked = *std::exchange(job->asked, std::nullopt);
  if (end == io::CallEnd::kNotReached || end == io::CallEnd::kNobody) return OnNotReached(std::move(job), asked, text);
  Outcome outcome;
  if (end != io::CallEnd::kAnswered || !outcome.reply.ParseFromString(text)) {
    return Finish(std::move(job),
                  Failed(pb::FORWARD_UNKNOWN, "node " + std::to_string(asked.value()) + " did not answer"));
  }
  outcome.forwarded_to = asked;
  const Instant now = context_.Now();
  if (outcome.lacks_leader() && now < job->give_up) {
    // Who was asked may have handed over meanwhile, and then it is known whom to ask instead.
    const bool knows_better = driver_.view().leader && driver_.view().leader != asked;
    return Park(std::move(job), Failed(outcome.reply.error(), outcome.reply.detail()),
                knows_better ? now : now + kRetryPause);
  }
  Finish(std::move(job), std::move(outcome));
}

// Nothing was started. It may be back in a moment, or another one lead by then.
void Forwarder::OnNotReached(JobPtr job, NodeId asked, const std::string& reason) {
  Outcome refusal = Failed(pb::FORWARD_UNREACHABLE,
                           "node " + std::to_string(asked.value()) + " leads and can not be reached source: " + reason);
  const Instant now = context_.Now();
  const Instant retry_at = now + kReconnectPause;
  if (retry_at >= job->reconnect_until) return Finish(std::move(job), std::move(refusal));
  const bool knows_better = driver_.view().leader != asked;
  job->give_up = std::min(job->reconnect_until, retry_at + context_.options.leader_wait);
  Park(std::move(job), std::move(refusal), knows_better ? now : retry_at);
}

void Forwarder::Park(JobPtr job, Outcome refusal, Instant retry_at) {
  job->refusal = std::move(refusal);
  const Instant due = std::min(retry_at, job->give_up);
  waiting_.Add(++last_waiting_, std::move(job), due);
}

void Forwarder::Retry(JobPtr job) {
  if (context_.Now() < job->give_up) return Attempt(std::move(job));
  Outcome refusal = std::move(job->refusal);
  Finish(std::move(job), std::move(refusal));
}

void Forwarder::Finish(JobPtr job, Outcome&& outcome) {
  const bool is_write = job->request.has_write();
  --(is_write ? pending_writes_ : pending_changes_);
  pending_bytes_.Remove(job->bytes);
  if (is_write && !outcome.ok()) ++failed_writes_;
  job->done(std::move(outcome));
}

void Forwarder::OnView(const RaftView& view) {
  if (!view.leader || view.successor) return;
  waiting_.CapDeadlines(context_.Now(), [](std::uint64_t, const JobPtr& job) { return !job->asked; });
}

void Forwarder::Stop() {
  gather_timer_.Cancel();
  for (JobPtr& job : std::exchange(queued_, {})) Finish(std::move(job), Stopped());
  for (JobPtr& job : waiting_.Drain()) {
    const bool may_run = job->asked.has_value();
    Finish(std::move(job),
           may_run ? Failed(pb::FORWARD_UNKNOWN, "this node stopped while another one was asked") : Stopped());
  }
}

}  // namespace metasrv::node
