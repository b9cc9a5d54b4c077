#include "server/health/probes.h"

#include <chrono>
#include <future>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "server/api/status_text.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kUnavailable = 503;
constexpr std::chrono::milliseconds kReadTimeout{750};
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

// The failed checks that the phase alone decides, as an object from the name of the check to the reason.
Json CheckPhase(Phase phase) {
  Json failed = Json::object();
  if (phase == Phase::kServing) return failed;
  failed[phase == Phase::kStopping ? "running" : "started"] = std::string("the process is ") + PhaseText(phase);
  return failed;
}

HttpReply ToReply(const Json& failed) {
  if (failed.empty()) return JsonReply(Json{{"status", "pass"}}.dump());
  const Json body = {{"status", "fail"}, {"failed", failed}};
  HttpReply reply = JsonReply(body.dump(-1, ' ', false, Json::error_handler_t::replace));
  reply.status = kUnavailable;
  return reply;
}

std::string ReadTimeoutText() {
  return "a linearizable read did not complete within " + std::to_string(kReadTimeout.count()) +
         " ms: no quorum answers, or this node lags";
}

std::optional<std::string> ReadError(node::ReadStatus status) {
  switch (status) {
    case node::ReadStatus::kReady: break;
    case node::ReadStatus::kNoLeader: return "no leader confirms a linearizable read";
    case node::ReadStatus::kBusy: return "too many reads are waiting";
    case node::ReadStatus::kStopped: return "the node has stopped";
  }
  return std::nullopt;
}

// Why a linearizable read fails now; none when it succeeds.
std::optional<std::string> TryRead(NodeHandle& handle) {
  // Shared with this frame, so that a dropped task is a timeout and no broken promise.
  const auto promise = std::make_shared<std::promise<node::ReadStatus>>();
  auto outcome = promise->get_future();
  handle.Run([promise](node::Node& node) {
    node.Read([promise](const node::ReadResult& result) { promise->set_value(result.status); });
  });
  if (outcome.wait_for(kReadTimeout) != std::future_status::ready) return ReadTimeoutText();
  return ReadError(outcome.get());
}

// A successful read proves that the node has applied every earlier commit, so lag counts only when the read failed.
void CheckCaughtUp(const node::NodeStatus& status, Json& failed) {
  const LogIndex applied = EndOf(status.last_applied);
  if (status.installing) {
    failed["caught_up"] = "the node is installing a snapshot";
  } else if (failed.contains("read") && applied < status.raft.commit_end) {
    const std::uint64_t lag = status.raft.commit_end.value() - applied.value();
    failed["caught_up"] = std::to_string(lag) + " committed entries are not applied yet";
  }
}

// `try_read` returns why a read fails.
Json FailedChecks(Phase phase, const node::NodeStatus& status, const auto& try_read) {
  Json failed = CheckPhase(phase);
  if (!status.waiting.empty()) failed["member"] = status.waiting;
  if (status.quarantined) failed["state"] = "the state is corrupt and quarantined until a snapshot replaces it";
  if (!status.raft.leader) {
    failed["read"] = "this node knows no leader";
  } else if (const auto reason = try_read()) {
    failed["read"] = *reason;
  }
  CheckCaughtUp(status, failed);
  return failed;
}

}  // namespace

HttpReply CheckReadiness(Phase phase, NodeHandle& node) {
  const auto status = node.WaitForStatus();
  if (!status) return ToReply(CheckPhase(Phase::kStopping));
  return ToReply(FailedChecks(phase, *status, [&node] { return TryRead(node); }));
}

std::optional<ReadinessMonitor::Failed> ReadinessMonitor::Check(Phase phase, node::Node& node) {
  const Instant now = clock_.Now();
  if (reading_since_ && now - *reading_since_ > Duration::Millis(kReadTimeout.count())) {
    read_at_ = now;
    read_error_ = ReadTimeoutText();
  }
  const bool is_recent = read_at_ && now - *read_at_ <= kReadValidity;
  const Json failed = FailedChecks(phase, node.status(), [&] { return is_recent ? read_error_ : std::nullopt; });
  // In a turn of its own, because the node is the caller.
  if (!reading_since_) timer_.SetAtLatest(now, [this, &node] { StartRead(node); });
  if (failed.empty() && !is_recent) return std::nullopt;
  return failed.get<Failed>();
}

void ReadinessMonitor::StartRead(node::Node& node) {
  reading_since_ = clock_.Now();
  node.Read([this](const node::ReadResult& result) {
    read_at_ = clock_.Now();
    const bool is_late = *read_at_ - *reading_since_ > Duration::Millis(kReadTimeout.count());
    read_error_ = is_late ? ReadTimeoutText() : ReadError(result.status);
    reading_since_.reset();
  });
}

HttpReply AnswerWithoutNode(Phase phase, const net::HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD") return {405, "method not allowed"};
  if (request.path == "/v1/health") return JsonReply(HealthJson({}));
  if (request.path == "/v1/ready") return ToReply(CheckPhase(phase));
  return {kUnavailable, std::string("the node does not run at the moment: the process is ") + PhaseText(phase)};
}

}  // namespace metasrv::server
