#include "server/health/readiness.h"

#include <memory>

namespace metasrv::server {
namespace {

constexpr Duration kReadTimeout = Duration::Millis(750);
constexpr Duration kReadValidity = Duration::Seconds(5);

const char* PhaseText(Phase phase) {
  switch (phase) {
    case Phase::kOpening: return "opening the data directory";
    case Phase::kConvertingUpstreamData: return "converting the data of databend-meta";
    case Phase::kConvertingLog: return "converting the raft log of an earlier version";
    case Phase::kRecovering: return "reading the log and the state";
    case Phase::kJoining: return "waiting for a leader, to join or to register";
    case Phase::kServing: return "serving";
    case Phase::kDiscarding: return "discarding its empty cluster, to join the cluster that has this node as a member";
    case Phase::kStopping: return "stopping";
  }
  return "";
}

const char* ReadError(node::ReadStatus status) {
  switch (status) {
    case node::ReadStatus::kReady: break;
    case node::ReadStatus::kNoLeader: return "no leader confirms a linearizable read";
    case node::ReadStatus::kBusy: return "too many reads are waiting";
    case node::ReadStatus::kStopped: return "the node has stopped";
  }
  return "";
}

FailedChecks CheckNode(Phase phase, const node::NodeStatus& status, std::string read_error) {
  FailedChecks failed = CheckPhase(phase);
  if (!status.waiting.empty()) failed.emplace_back("member", status.waiting);
  if (status.quarantined) {
    failed.emplace_back("state", "the state is corrupt and quarantined until a snapshot replaces it");
  }
  if (!status.raft.leader) read_error = "this node knows no leader";
  if (!read_error.empty()) failed.emplace_back("read", read_error);
  // A successful read proves that the node has applied every earlier commit, so lag counts only when the read failed.
  const LogIndex applied = EndOf(status.last_applied);
  if (status.installing) {
    failed.emplace_back("caught_up", "the node is installing a snapshot");
  } else if (!read_error.empty() && applied < status.raft.commit_end) {
    const std::uint64_t lag = status.raft.commit_end.value() - applied.value();
    failed.emplace_back("caught_up", std::to_string(lag) + " committed entries are not applied yet");
  }
  return failed;
}

}  // namespace

std::string Describe(Phase phase) { return std::string("the process is ") + PhaseText(phase); }

FailedChecks CheckPhase(Phase phase) {
  if (phase == Phase::kServing) return {};
  return {{phase == Phase::kStopping ? "running" : "started", Describe(phase)}};
}

void Readiness::Check(const Phase& phase, node::Node& node, std::function<void(const FailedChecks&)> done) {
  if (!node.leader()) return done(CheckNode(phase, node.status(), ""));
  Read(node, [this, &phase, &node, done = std::move(done)] { done(CheckNode(phase, node.status(), read_error_)); });
}

std::optional<FailedChecks> Readiness::LastCheck(Phase phase, node::Node& node) {
  const Instant now = clock_.Now();
  if (!std::exchange(is_reading_for_page_, true)) {
    // In a task of its own, because the node is the caller.
    timer_.Set(now, [this, &node] { Read(node, [this] { is_reading_for_page_ = false; }); });
  }
  const bool is_recent = read_at_ && now - *read_at_ <= kReadValidity;
  FailedChecks failed = CheckNode(phase, node.status(), is_recent ? read_error_ : "");
  return failed.empty() && !is_recent ? std::nullopt : std::optional(std::move(failed));
}

void Readiness::Read(node::Node& node, std::function<void()> done) {
  const auto end = [this, waiting = std::make_shared<std::function<void()>>(std::move(done))](std::string error) {
    if (!*waiting) return;
    read_at_ = clock_.Now();
    read_error_ = std::move(error);
    std::exchange(*waiting, nullptr)();
  };
  const io::TimerId timeout = loop_.RunAt(clock_.Now() + kReadTimeout, [end] {
    end("a linearizable read did not complete within " + std::to_string(kReadTimeout.millis()) +
        " ms: no quorum answers, or this node lags");
  });
  node.Read([this, end, timeout](const node::ReadResult& result) {
    loop_.Cancel(timeout);
    end(ReadError(result.status));
  });
}

}  // namespace metasrv::server
