#include "node/integrity/integrity.h"

#include <algorithm>
#include <utility>

#include "sm/read.h"

namespace metasrv::node {
namespace {

// A quarantined node repeats its snapshot request after this many heartbeat intervals.
constexpr int kAskAfterHeartbeats = 2;
constexpr std::size_t kCountedQuarantinesMax = 100;
constexpr Duration kDay = Duration::Seconds(86'400);

}  // namespace

Integrity::Integrity(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, Watchers& watchers)
    : context_(context),
      driver_(driver),
      peers_(peers),
      reads_(reads),
      watchers_(watchers),
      audit_(context, driver, peers, [this](const std::string& reason) { OnWrongState(reason); }),
      scrubber_(context, [this](const std::string& reason) { OnWrongState(reason); }),
      quarantined_(driver.raft().quarantined()) {}

void Integrity::Start() {
  BlockReadsAndWatches(quarantined_);
  if (quarantined_) Quarantine(*sm::ReadQuarantine(context_.env.state_store) + " (found before the restart)", true);
  audit_.Start();
  scrubber_.Start();
}

void Integrity::Stop() {
  ask_again_.Cancel();
  audit_.Stop();
  scrubber_.Stop();
}

void Integrity::OnBatchApplied() {
  const std::uint64_t interval = context_.options.checkpoint_interval;
  if (interval > 0 && driver_.applied_end().value() % interval == 0 && !quarantined_) audit_.OnCheckpoint();
}

void Integrity::OnReport(NodeId from, const pb::CheckpointReport& report) {
  if (!driver_.stopped() && !quarantined_) audit_.OnReport(from, report);
}

void Integrity::OnWrongState(const std::string& reason) {
  if (driver_.stopped() || driver_.installing() || quarantined_) return;
  quarantined_ = true;
  BlockReadsAndWatches(true);
  audit_.Forget();
  if (!driver_.machine().MarkQuarantined(reason)) {
    return driver_.Fail({ExitReason::kStateFailed, "state store: a write failed"});
  }
  context_.env.state_store.Flush(context_.lifetime.Guard([this](bool ok) {
    if (!ok) driver_.Fail({ExitReason::kStateFailed, "state store: a flush failed"});
  }));
  Quarantine(reason, false);
}

void Integrity::Quarantine(const std::string& reason, bool after_restart) {
  const auto last = driver_.machine().last_applied();
  context_.Warn("QUARANTINED: the state of this node is wrong: " + reason +
                ". It serves no reads and does not lead until it has fetched the state from the leader; if that does "
                "not happen by itself, see to it that a majority of the other voters is up, and check memory and disk");
  context_.Emit({TraceKind::kQuarantined, last ? last->index.value() : 0, after_restart ? 1U : 0U, {}});
  ++quarantine_count_;
  quarantined_at_.push_back(context_.Now());
  if (quarantined_at_.size() > kCountedQuarantinesMax) quarantined_at_.pop_front();
  driver_.Feed(metasrv::Quarantine{});
  AskForSnapshot();
}

void Integrity::AskForSnapshot() {
  const Duration pause = context_.options.raft.heartbeat_interval * kAskAfterHeartbeats;
  ask_again_.Set(context_.Now() + pause, [this] { AskForSnapshot(); });
  const auto leader = driver_.view().leader;
  if (!leader || *leader == context_.id()) return;
  pb::SnapshotRequest request;
  request.set_term(driver_.view().term.value());
  peers_.Send(*leader, request);
}

void Integrity::OnInstalled() {
  audit_.Forget();
  scrubber_.Forget();
  BlockReadsAndWatches(false);
  if (!quarantined_) return;
  quarantined_ = false;
  ask_again_.Cancel();
  const auto last = driver_.machine().last_applied();
  context_.Emit({TraceKind::kResynced, last ? last->index.value() : 0, 0, {}});
  context_.Info("the state of this node was replaced by the leader's: it serves again");
}

void Integrity::BlockReadsAndWatches(bool barred) {
  reads_.SetBarred(barred);
  watchers_.SetBarred(barred);
}

void Integrity::FillStatus(NodeStatus& status) const {
  status.quarantined = quarantined_;
  status.recent_quarantines = static_cast<std::uint64_t>(
      std::ranges::count_if(quarantined_at_, [this](Instant at) { return context_.Now() < at + kDay; }));
  status.state_disputes = audit_.disputes();
}

}  // namespace metasrv::node
