#include "server/health/health.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/remedy_action.h"
#include "server/api/version.h"
#include "server/archive/render.h"
#include "server/health/access_findings.h"
#include "sm/later_operations.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kHistoryStep = Duration::Seconds(2);

std::set<std::uint64_t> Ids(const NodeSet& ids) {
  std::set<std::uint64_t> numbers;
  for (const NodeId id : ids) numbers.insert(id.value());
  return numbers;
}

Json IdOrNull(const std::optional<NodeId>& id) { return id ? Json(id->value()) : Json(nullptr); }

Json LagJson(const node::NodeStatus& status) {
  Json lag = Json::object();
  for (const auto& [id, matched] : status.raft.replication) {
    lag[std::to_string(id.value())] = EndOf(status.raft.last).value() - EndOf(matched).value();
  }
  return lag;
}

MembershipState MembershipStateOf(lifecycle::Wait::Reason wait) {
  if (wait == lifecycle::Wait::Reason::kNone) return MembershipState::kMember;
  return wait == lifecycle::Wait::Reason::kRemoved ? MembershipState::kRemoved : MembershipState::kWaiting;
}

// Rounds to one decimal place, to keep the report small enough to be sent every second.
double RoundToTenth(double number) { return std::round(number * 10) / 10; }

Json HistoryJson(const CallHistory& history) {
  Json json = {
      {"reads", Json::array()}, {"writes", Json::array()}, {"read_ms", Json::array()}, {"write_ms", Json::array()}};
  for (const CallHistory::Step& step : history.steps()) {
    json["reads"].push_back(RoundToTenth(step.reads.per_second));
    json["writes"].push_back(RoundToTenth(step.writes.per_second));
    json["read_ms"].push_back(step.reads.p99_millis);
    json["write_ms"].push_back(step.writes.p99_millis);
  }
  return json;
}

}  // namespace

Health::Health(const ServerOptions& options, Platform& platform, const Metrics& metrics, const access::Gate& gate)
    : options_(options.node),
      configured_access_(options.access),
      password_digests_(gate.PasswordDigestsForPeers()),
      platform_(platform),
      metrics_(metrics),
      timer_(platform.loop()),
      readiness_timer_(platform.loop()),
      read_probe_(platform.loop(), platform.clock(), [this] { PublishReadiness(); }),
      join_probe_(options.node.join),
      finding_log_(platform.log(), options_.site),
      poller_(platform.loop(), platform.clock(), [this] { OnPolled(); }) {}

void Health::Attach(node::Node& node, stores::NodeStores& stores, ArchiveService* archive) {
  node_ = &node;
  stores_ = &stores;
  archive_ = archive;
}

void Health::Start() {
  started_at_ = platform_.clock().Now();
  CountCalls();
  poller_.Start(*node_);
}

void Health::SetPhase(Phase phase) {
  if (phase == phase_) return;
  const bool was_serving = phase_ == Phase::kServing;
  phase_ = phase;
  if (was_serving || phase == Phase::kJoining || phase == Phase::kServing) PublishReadiness();
  if (phase == Phase::kServing) read_probe_.Start(*node_);
}

// Tells the node whether it is ready. This runs in a task of its own, because it may be called from inside the node.
void Health::PublishReadiness() {
  readiness_timer_.Set(platform_.clock().Now(),
                       [this] { node_->SetReady(OwnReport(node_->status()).abilities().IsReady()); });
}

void Health::OnPolled() {
  file_probe_.Check(*stores_, platform_.loop());
  limit_probe_.Check(platform_.clock().Now());
  join_probe_.Check(*node_, poller_.reports());
  // Findings are not logged during the start, which logs its own waits. Also, the members of a cluster do not all start
  // at the same moment.
  if (!IsStartPhase(phase_)) finding_log_.OnPoll(PolledFindings(), platform_.clock().Now());
}

void Health::CountCalls() {
  const Instant now = platform_.clock().Now();
  history_.Add(metrics_.calls().Totals(CallKind::kRead), metrics_.calls().Totals(CallKind::kWrite),
               now - std::exchange(counted_at_, now));
  timer_.Set(now + kHistoryStep, [this] { CountCalls(); });
}

void Health::CheckReadiness(std::function<void(const FailedChecks& failed)> done) {
  auto answer = [this, done = std::move(done)] { done(ChecksOf(OwnReport(node_->status()))); };
  if (node_->leader()) {
    read_probe_.Read(*node_, std::move(answer));
  } else {
    answer();
  }
}

std::optional<ArchiveReport> Health::Archive() const {
  return archive_ != nullptr ? std::optional(archive_->Report()) : std::nullopt;
}

access::Report Health::Access() const {
  access::Report report = configured_access_;
  for (const std::string& problem : platform_.CertificateProblems()) {
    report.warnings.push_back({problem, Advise({Remedy::Action::kCorrectCertificate}, options_.site), true});
  }
  return report;
}

access::Report Health::Warnings() const {
  access::Report report = Access();
  if (const auto archive = Archive()) std::ranges::copy(archive->warnings, std::back_inserter(report.warnings));
  return report;
}

HealthReport Health::OwnReport(const node::NodeStatus& status) const {
  const io::Clock& clock = platform_.clock();
  const std::optional<ArchiveReport> archive = Archive();
  HealthReport report{.id = status.raft.id.value(),
                      .version = kProductVersion,
                      .revision = kGitSha,
                      .uptime_ms = static_cast<std::uint64_t>((clock.Now() - started_at_).millis()),
                      .role = status.stopped ? std::nullopt : std::optional(status.raft.role),
                      .term = status.raft.hard_state.term.value(),
                      .voters = Ids(status.raft.membership.Voters()),
                      .cluster = status.cluster,
                      .foreign_leader = status.foreign_leader,
                      .foreign_join = join_probe_.foreign(),
                      .membership_state = refusal_ ? MembershipState::kWaiting : MembershipStateOf(status.wait.reason),
                      .waiting = refusal_.value_or(status.waiting),
                      .starting = IsStartPhase(phase_),
                      .stop = stop_,
                      .read = status.raft.leader ? read_probe_.outcome() : ReadOutcome::kLeaderUnknown,
                      .entries = EndOf(status.raft.last).value(),
                      .committed = status.raft.commit_end.value(),
                      .applied = EndOf(status.last_applied).value(),
                      // A quarantined node does not count as installing: it acknowledges entries meanwhile.
                      .installing = status.installing || (status.is_refilling && !status.quarantined),
                      .unreachable = poller_.Unreachable(),
                      .asked_by = Ids(node_->AskedWithin(Poller::kInterval * 3 / 2)),
                      .reached_limits = limit_probe_.Reached(clock.Now()),
                      .directory = options_.site.directory,
                      .disk = status.disk,
                      .sync_ms = static_cast<std::uint64_t>(status.sync_latency.millis()),
                      .write_hangs = status.write_hangs,
                      .space = status.space,
                      .shortage = status.shortage,
                      .file_error = file_probe_.error(),
                      .quarantined = status.quarantined,
                      .disputes = status.state_disputes,
                      .repairs = stores_->record().RecentRepairs(clock.WallNow()).size() + status.recent_quarantines,
                      .clock_ms = clock.WallNow().value(),
                      .log_time_ms = status.next_log_time.value(),
                      .access_warnings = Access().warnings,
                      .access_settings = configured_access_.settings,
                      .certificates = platform_.Certificates(),
                      .archive_url = archive ? archive->url : "",
                      .archive_key_id = archive ? archive->key_id : "",
                      .archive_warnings = archive ? archive->warnings : std::vector<access::Warning>()};
  // Writes that only the archive has are not reported if another running cluster shares the archive, because the remedy
  // would delete that cluster's history.
  const archive::Shortfalls shortfalls = archive ? archive->status.shortfalls : archive::Shortfalls();
  if (const auto& left = shortfalls.left_behind; left && left->is_proven && !shortfalls.is_shared) {
    const std::string history = ShortName(left->history);
    report.left_behind = "history " + history + ", up to entry " + std::to_string(left->end.index.value()) +
                         " (folder " + PrefixOf(left->history) + ")";
    report.restore_command = RestoreCommandFor(history, left->history.key_id.has_value(), node_->id(),
                                               options_.raft_advertise, options_.site);
    report.began_empty = left->began_empty;
  }
  return report;
}

void Health::AddPageFields(const node::NodeStatus& status, const HealthReport& report, Json& json) {
  json.update(
      {{"leader", IdOrNull(status.raft.leader)},
       {"admin_address", options_.site.admin.address},
       {"lag", LagJson(status)},
       {"keys", status.snapshot_rows.records},
       {"quorum_lost_in_ms", std::max(status.raft.quorum_lost_at - platform_.clock().Now(), Duration()).millis()},
       {"watchers", status.watches.open},
       {"log_bytes", status.log.wal_bytes},
       {"free_bytes", status.free_bytes},
       {"flushing", status.flushing},
       {"sending_to", IdOrNull(status.sending_to)},
       {"operations", sm::LaterOperations()},
       {"step_seconds", kHistoryStep.millis() / 1000},
       {"history", HistoryJson(history_)},
       {"access", configured_access_.lines},
       {"open", Json::object()}});
  if (!status.state_defect) json["current_keys"] = status.record_count;
  for (const access::Exposure& exposure : configured_access_.exposures) {
    if (exposure.is_open) json["open"][exposure.port].push_back(exposure.ability);
  }
  const FailedChecks failed = ChecksOf(report);
  json["failed_checks"] = std::map<std::string, std::string>(failed.begin(), failed.end());
  if (const auto archive = Archive()) json["archive"].update(ArchiveJson(*archive));
}

std::string Health::Report(node::ReportDetail detail) {
  const node::NodeStatus status = node_->status();
  HealthReport report = OwnReport(status);
  // Only brief reports carry the password digests, because the overview route shows full reports
  // verbatim.
  if (detail == node::ReportDetail::kBrief) report.access_settings.password_digests = password_digests_;
  Json json = ToJson(report);
  if (detail == node::ReportDetail::kFull) AddPageFields(status, report, json);
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::vector<Finding> Health::FindingsOf(std::vector<HealthReport> reports) const {
  if (std::ranges::count(reports, node_->id().value(), &HealthReport::id) == 0) {
    reports.push_back(OwnReport(node_->status()));
    if (reports.size() == 1) reports.front().voters.clear();  // a node that knows only itself cannot count a quorum
  }
  AddPasswordDigests(poller_.reports(), reports);
  return Diagnose(reports);
}

}  // namespace metasrv::server
