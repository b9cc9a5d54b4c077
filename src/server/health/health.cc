#include "server/health/health.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "server/api/status_text.h"
#include "server/api/version.h"
#include "server/archive/render.h"
#include "sm/later_operations.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kHistoryStep = Duration::Seconds(2);

Json Ids(const NodeSet& ids) {
  Json list = Json::array();
  for (const NodeId id : ids) list.push_back(id.value());
  return list;
}

Json IdOrNull(const std::optional<NodeId>& id) { return id ? Json(id->value()) : Json(nullptr); }

Json LagJson(const node::NodeStatus& status) {
  Json lag = Json::object();
  for (const auto& [id, matched] : status.raft.replication) {
    lag[std::to_string(id.value())] = EndOf(status.raft.last).value() - EndOf(matched).value();
  }
  return lag;
}

const char* DiskText(DiskLevel level) {
  if (level == DiskLevel::kOk) return "ok";
  return level == DiskLevel::kSlow ? "slow" : "stalled";
}

// Text, since scripts in browsers round large numbers.
std::string ClusterText(ClusterId cluster) {
  return cluster == ClusterId() ? std::string() : std::to_string(cluster.value());
}

// Small enough to be sent every second: a number keeps one digit behind the point at most.
double Short(double number) { return std::round(number * 10) / 10; }

Json HistoryJson(const CallHistory& history) {
  Json json = {
      {"reads", Json::array()}, {"writes", Json::array()}, {"read_ms", Json::array()}, {"write_ms", Json::array()}};
  for (const CallHistory::Step& step : history.steps()) {
    json["reads"].push_back(Short(step.reads.per_second));
    json["writes"].push_back(Short(step.writes.per_second));
    json["read_ms"].push_back(step.reads.slow_millis);
    json["write_ms"].push_back(step.writes.slow_millis);
  }
  return json;
}

}  // namespace

Health::Health(const ServerOptions& options, Platform& platform, const Metrics& metrics)
    : configured_access_(options.access),
      platform_(platform),
      metrics_(metrics),
      timer_(platform.loop()),
      readiness_(platform.loop(), platform.clock()) {}

void Health::Attach(node::Node& node, ArchiveService* archive) {
  node_ = &node;
  archive_ = archive;
}

void Health::Start() {
  const Instant now = platform_.clock().Now();
  history_.Add(metrics_.calls().Totals(CallKind::kRead), metrics_.calls().Totals(CallKind::kWrite),
               now - std::exchange(counted_at_, now));
  timer_.Set(now + kHistoryStep, [this] { Start(); });
}

void Health::CheckReadiness(std::function<void(const FailedChecks& failed)> done) {
  readiness_.Check(phase_, *node_, std::move(done));
}

std::optional<ArchiveReport> Health::Archive() const {
  return archive_ != nullptr ? std::optional(archive_->Report()) : std::nullopt;
}

access::Report Health::Access() const {
  access::Report report = configured_access_;
  for (const std::string& problem : platform_.CertificateProblems()) {
    report.warnings.push_back(
        {problem, "The last good files stay in use, but a restart would fail: correct the files."});
  }
  return report;
}

access::Report Health::Warnings() const {
  access::Report report = Access();
  if (const auto archive = Archive()) std::ranges::copy(archive->warnings, std::back_inserter(report.warnings));
  return report;
}

std::string Health::Report() {
  const node::NodeStatus status = node_->status();
  Json json = {{"version", kProductVersion},
               {"revision", kGitSha},
               {"clock_ms", platform_.clock().WallNow().value()},
               {"state", StateText(status)},
               {"term", status.raft.hard_state.term.value()},
               {"leader", IdOrNull(status.raft.leader)},
               {"voters", Ids(status.raft.membership.Voters())},
               {"cluster", ClusterText(status.cluster)},
               {"rival", status.rival},
               {"entries", EndOf(status.raft.last).value()},
               {"applied", EndOf(status.last_applied).value()},
               {"lag", LagJson(status)},
               {"keys", status.snapshot_rows.records},
               {"watchers", status.watches.open},
               {"log_bytes", status.log.wal_bytes},
               {"free_bytes", status.free_bytes},
               {"disk", DiskText(status.disk)},
               {"shortage", status.shortage},
               {"quarantined", status.quarantined},
               {"disputes", status.state_disputes},
               {"flushing", status.flushing},
               {"sending_to", IdOrNull(status.sending_to)},
               {"installing", status.installing},
               {"operations", sm::LaterOperations()},
               {"step_seconds", kHistoryStep.millis() / 1000},
               {"history", HistoryJson(history_)}};
  const access::Report access = Access();
  json["access"] = access.ports;
  json["open"] = Json::object();
  for (const access::Exposure& exposure : access.exposures) {
    if (exposure.is_open) json["open"][exposure.port].push_back(exposure.ability);
  }
  if (const auto failed = readiness_.LastCheck(phase_, *node_)) {
    json["failed_checks"] = std::map<std::string, std::string>(failed->begin(), failed->end());
  }
  for (const access::Warning& warning : access.warnings) {
    json["access_warnings"].push_back({{"text", warning.text}, {"remedy", warning.remedy}});
  }
  if (const auto archive = Archive()) json["archive"] = ArchiveJson(*archive);
  if (!status.waiting.empty()) json["waiting"] = status.waiting;
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace metasrv::server
