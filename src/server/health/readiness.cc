#include "server/health/readiness.h"

#include <memory>

#include "server/health/findings.h"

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

}  // namespace

std::string Describe(Phase phase) { return std::string("the process is ") + PhaseText(phase); }

FailedChecks CheckPhase(Phase phase) {
  if (phase == Phase::kServing) return {};
  return {{phase == Phase::kStopping ? "running" : "started", Describe(phase)}};
}

FailedChecks ChecksOf(Phase phase, const HealthReport& member) {
  FailedChecks failed = CheckPhase(phase);
  for (const Finding& finding : DiagnoseMember(member)) {
    if (!finding.code.check.empty()) failed.emplace_back(finding.code.check, finding.reason);
  }
  return failed;
}

void ReadProbe::ReadLater(node::Node& node) {
  if (std::exchange(is_reading_for_page_, true)) return;
  // In a task of its own, because the node is the caller.
  timer_.Set(clock_.Now(), [this, &node] { Read(node, [this] { is_reading_for_page_ = false; }); });
}

std::optional<std::string> ReadProbe::RecentError() const {
  return read_at_ && clock_.Now() - *read_at_ <= kReadValidity ? std::optional(read_error_) : std::nullopt;
}

void ReadProbe::Read(node::Node& node, std::function<void()> done) {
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
