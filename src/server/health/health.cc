#include "server/health/health.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>
#include <utility>

#include "common/remedy_action.h"
#include "server/api/version.h"
#include "server/archive_service/render.h"
#include "server/health/access_findings.h"
#include "sm/later_operations.h"

namespace metasrv::server {
namespace {

constexpr Duration kHistoryStep = Duration::Seconds(2);

using Numbers = google::protobuf::RepeatedField<std::uint64_t>;

void AddIds(const NodeSet& ids, Numbers& numbers) {
  for (const NodeId id : ids) numbers.Add(id.value());
}

void AddNumbers(const std::set<std::uint64_t>& set, Numbers& numbers) { numbers.Add(set.begin(), set.end()); }

std::uint64_t InMillis(Duration duration) {
  return static_cast<std::uint64_t>(std::max(duration, Duration()).millis());
}

pb::Role RoleOf(const node::NodeStatus& status) {
  if (status.stopped) return pb::ROLE_SHUTDOWN;
  switch (status.raft.role) {
    case RoleName::kLearner: return pb::ROLE_LEARNER;
    case RoleName::kFollower: return pb::ROLE_FOLLOWER;
    case RoleName::kCandidate: return pb::ROLE_CANDIDATE;
    case RoleName::kLeader: break;
  }
  return pb::ROLE_LEADER;
}

pb::MembershipState MembershipStateOf(lifecycle::Wait::Reason wait) {
  if (wait == lifecycle::Wait::Reason::kNone) return pb::MEMBERSHIP_MEMBER;
  return wait == lifecycle::Wait::Reason::kRemoved ? pb::MEMBERSHIP_REMOVED : pb::MEMBERSHIP_WAITING;
}

// Fills the fields that follow from the node's status alone.
pb::MemberReport ReportOf(const node::NodeStatus& status) {
  pb::MemberReport report;
  report.set_role(RoleOf(status));
  report.set_term(status.raft.hard_state.term.value());
  const Membership& membership = status.raft.membership;
  AddIds(membership.Voters(), *report.mutable_voters());
  if (membership.IsJoint()) {
    for (const NodeSet& voters : membership.configs) AddIds(voters, *report.add_joint_voters()->mutable_ids());
  }
  report.set_cluster(status.cluster.value());
  report.set_foreign_leader(status.foreign_leader.value_or(""));
  report.set_membership(MembershipStateOf(status.wait.reason));
  if (report.membership() != pb::MEMBERSHIP_MEMBER) report.set_waiting(status.waiting);
  report.set_entries(EndOf(status.raft.last).value());
  report.set_committed(status.raft.commit_end.value());
  report.set_applied(EndOf(status.last_applied).value());
  // A quarantined node does not count as installing: it acknowledges entries meanwhile.
  report.set_installing(status.installing || (status.is_refilling && !status.quarantined));
  report.set_disk(static_cast<pb::Disk>(status.disk));
  report.set_sync_ms(InMillis(status.sync_latency));
  report.set_write_hangs(status.write_hangs);
  report.set_space(static_cast<pb::Space>(status.space));
  report.set_shortage(status.shortage);
  report.set_quarantined(status.quarantined);
  report.set_disputes(status.state_disputes);
  report.set_log_time_ms(status.next_log_time.value());
  return report;
}

// The rates are rounded to one decimal place, to keep the report small enough to be sent every second.
void AddHistory(const CallHistory& history, pb::CallHistory& message) {
  const auto rounded = [](double number) { return std::round(number * 10) / 10; };
  for (const CallHistory::Step& step : history.steps()) {
    message.add_reads(rounded(step.reads.per_second));
    message.add_writes(rounded(step.writes.per_second));
    message.add_read_ms(step.reads.p99_millis);
    message.add_write_ms(step.writes.p99_millis);
  }
}

void AddOpenPorts(const std::vector<access::Exposure>& exposures, pb::OpenPorts& open) {
  const std::array lists{open.mutable_client(), open.mutable_raft(), open.mutable_admin()};
  for (const access::Exposure& exposure : exposures) {
    if (exposure.is_open) lists.at(std::to_underlying(exposure.port))->Add(exposure.ability);
  }
}

}  // namespace

Health::Health(const ServerOptions& options, Platform& platform, const Metrics& metrics, access::Gate& gate)
    : options_(options.node),
      configured_access_(options.access),
      gate_(gate),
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
                       [this] { node_->SetReady(report::AbilitiesOf(OwnReport(node_->status())).IsReady()); });
}

void Health::OnPolled() {
  file_probe_.Check(*stores_, platform_.loop());
  limit_probe_.Check(platform_.clock().Now());
  size_probe_.Check(stores_->state(), platform_.lane(Lane::kAdmin));
  join_probe_.Check(*node_, poller_.members());
  if (gate_.secrets().previous() &&
      NewSecretWorks(Report(node::ReportDetail::kBrief), poller_.members(), poller_.Unreachable())) {
    gate_.DropPreviousSecret();
    platform_.log().Info("The previous raft secret is no longer accepted");
  }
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
  for (const std::string& problem : platform_.ReloadProblems()) {
    report.warnings.push_back({problem, Advise({Remedy::Action::kCorrectCertificate}, options_.site), true});
  }
  return report;
}

access::Report Health::Warnings() const {
  access::Report report = Access();
  if (const auto archive = Archive()) std::ranges::copy(archive->warnings, std::back_inserter(report.warnings));
  return report;
}

pb::MemberReport Health::OwnReport(const node::NodeStatus& status) const {
  const io::Clock& clock = platform_.clock();
  pb::MemberReport report = ReportOf(status);
  report.set_version(kProductVersion);
  report.set_revision(kGitSha);
  report.set_uptime_ms(InMillis(clock.Now() - started_at_));
  report.set_foreign_join(join_probe_.foreign().value_or(""));
  if (refusal_) {
    report.set_membership(pb::MEMBERSHIP_WAITING);
    report.set_waiting(*refusal_);
  }
  report.set_starting(IsStartPhase(phase_));
  report.set_stop(stop_);
  report.set_read(status.raft.leader ? read_probe_.outcome() : pb::READ_LEADER_UNKNOWN);
  AddNumbers(poller_.Unreachable(), *report.mutable_unreachable());
  AddIds(node_->AskedWithin(Poller::kInterval * 3 / 2), *report.mutable_asked_by());
  AddNumbers(limit_probe_.Reached(clock.Now()), *report.mutable_reached_limits());
  report.set_directory(options_.site.directory);
  report.set_file_error(file_probe_.error().value_or(""));
  report.set_repairs(stores_->record().RecentRepairs(clock.WallNow()).size() + status.recent_quarantines);
  report.set_clock_ms(clock.WallNow().value());
  AddAccess(report);
  AddArchive(report);
  return report;
}

void Health::AddAccess(pb::MemberReport& report) const {
  for (const access::Warning& warning : Access().warnings) {
    pb::Warning& added = *report.add_access_warnings();
    added.set_text(warning.text);
    added.set_remedy(warning.remedy);
    added.set_is_fault(warning.is_fault);
  }
  const access::Settings& settings = configured_access_.settings;
  report.mutable_access_options()->insert(settings.options.begin(), settings.options.end());
  report.mutable_logins()->insert(settings.roles.begin(), settings.roles.end());
  report.set_accepts_previous_secret(gate_.secrets().previous().has_value());
  for (const access::CertificateExpiry& certificate : platform_.Certificates()) {
    pb::Certificate& added = *report.add_certificates();
    added.set_file(certificate.file);
    added.set_setting(certificate.setting);
    added.set_not_before(certificate.not_before);
    added.set_not_after(certificate.not_after);
    added.set_date(certificate.date);
  }
}

void Health::AddArchive(pb::MemberReport& report) const {
  const std::optional<ArchiveReport> archive = Archive();
  if (!archive) return;
  pb::ArchiveReport& message = *report.mutable_archive() = ToMessage(*archive);
  // Writes that only the archive has are not reported if another running cluster shares the archive, because the remedy
  // would delete that cluster's history.
  const auto& left = archive->status.shortfalls.left_behind;
  if (!left || !left->is_proven || archive->status.shortfalls.is_shared) return;
  const std::string history = ShortName(left->history);
  message.set_left_behind("history " + history + ", up to entry " + std::to_string(left->end.index.value()) +
                          " (folder " + PrefixOf(left->history) + ")");
  message.set_restore_command(RestoreCommandFor(history, left->history.key_id.has_value(), node_->id(),
                                                options_.raft_advertise, options_.site));
  message.set_began_empty(left->began_empty);
}

void Health::AddFullFields(const node::NodeStatus& status, pb::MemberReport& report) const {
  if (status.raft.leader) report.set_leader(status.raft.leader->value());
  report.set_admin_address(options_.site.admin.address);
  for (const auto& [id, matched] : status.raft.replication)
    (*report.mutable_lag())[id.value()] = EndOf(status.raft.last).value() - EndOf(matched).value();
  report.set_durable_keys(status.snapshot_rows.records);
  if (!status.state_defect) report.set_current_keys(status.record_count);
  if (const auto bytes = size_probe_.bytes()) report.set_state_bytes(*bytes);
  report.set_quorum_lost_in_ms(InMillis(status.raft.quorum_lost_at - platform_.clock().Now()));
  report.set_watchers(status.watches.open);
  report.set_log_bytes(status.log.wal_bytes);
  report.set_free_bytes(status.free_bytes);
  report.set_flushing(status.flushing);
  if (status.sending_to) report.set_sending_to(status.sending_to->value());
  for (const std::string& operation : sm::LaterOperations()) report.add_operations(operation);
  report.set_step_seconds(InMillis(kHistoryStep) / 1000);
  AddHistory(history_, *report.mutable_history());
  for (const std::string& line : configured_access_.lines) report.add_access(line);
  AddOpenPorts(configured_access_.exposures, *report.mutable_open());
  for (const auto& [check, reason] : ChecksOf(report)) (*report.mutable_failed_checks())[check] = reason;
}

pb::MemberReport Health::Report(node::ReportDetail detail) const {
  const node::NodeStatus status = node_->status();
  pb::MemberReport report = OwnReport(status);
  if (detail != node::ReportDetail::kBrief) {
    AddFullFields(status, report);
  } else if (gate_.AdmitsOnlyNodes()) {
    const auto digests = gate_.logins().PasswordDigests();
    report.mutable_password_digests()->insert(digests.begin(), digests.end());
    report.set_secret_digest(gate_.secrets().OwnDigest().value_or(""));
    for (const std::string& digest : gate_.secrets().accepted_digests()) report.add_accepted_secret_digests(digest);
  }
  return report;
}

Diagnosis Health::DiagnosisOf(report::Members members) const {
  if (std::ranges::count(members, node_->id().value(), &pb::Member::id) == 0) {
    pb::Member& own = members.emplace_back();
    own.set_id(node_->id().value());
    *own.mutable_report() = OwnReport(node_->status());
    // A node that knows only itself cannot count a quorum.
    if (members.size() == 1) own.mutable_report()->clear_voters();
  }
  AddDigests(poller_.members(), members);
  return Diagnose(members);
}

}  // namespace metasrv::server
