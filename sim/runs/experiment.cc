#include "sim/runs/experiment.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "consensus/core.h"
#include "sim/actors/workload/story.h"
#include "sim/checkers/backups/backup_check.h"
#include "sim/checkers/process/exit_check.h"
#include "sim/checkers/reports/findings_check.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/waits.h"
#include "sim/cluster/shared_terms.h"
#include "sim/runs/excuses.h"

namespace metasrv::sim {
namespace {

// Disks may be slow from the start, so the faults begin after this time even if a node has yet to join.
constexpr Duration kFormingMax = Duration::Seconds(40);
constexpr Property kFeedsDrain = {"watch feeds drain",
                                  "A watcher that reads gets every change that its node has applied.", "decision 0041"};
constexpr Property kBounded = {"bounded work", "A run reaches all its goals within a fixed number of events.",
                               "docs/internals/simulation.md, One run"};

constexpr Duration kQuietCheck = Duration::Seconds(1);
constexpr std::uint64_t kEventsMax = 1'500'000;
constexpr std::size_t kMarksMax = std::size_t{1} << 20U;

io::World* current_world = nullptr;
const NodeStates* current_states = nullptr;  // valid while `current_world` is not null

constexpr Duration kBackupRetry = Duration::Millis(20);
constexpr Duration kBackupTimeout = Duration::Seconds(3);
constexpr int kBackupAttempts = 200;
constexpr io::DrawKind kRestoreCrash("restore.crash");
constexpr io::DrawKind kLateUpload("restore.late_upload");
constexpr io::DrawKind kLostTerm("restore.lost_term");
constexpr std::uint32_t kLostTermPpm = 600'000;
constexpr io::DrawKind kBackupFrom("restore.from");
// How long a copy of the archive stays incomplete. This is longer than a bootstrap takes.
constexpr Duration kCopyTime = Duration::Seconds(2);
constexpr io::DrawKind kDisasterPause("disaster.pause");
// The time allowed for noticing diverged histories. A node may have to start, and a leader be elected, before they
// meet.
constexpr Duration kDivergenceNoticed = Duration::Seconds(8);
constexpr Duration kOrdinaryReportInterval = Duration::Millis(50);

// Returns the initial disks of the machines, or nullopt if they start empty.
std::optional<Restored> FirstDisks(const RunOptions& options, const Backup* backup) {
  if (backup == nullptr) return options.shared_terms != 0 ? std::optional(DisksWithSharedTerms(options)) : std::nullopt;
  Restored restored = Restore(backup->lines, NodeId(options.first_id), options.nodes);
  restored.original = backup->seqs;
  return restored;
}

}  // namespace

Experiment::Experiment(const RunOptions& options, const RunExtras& extras, const Backup* backup)
    : options_(options),
      extras_(extras),
      world_(options.seed),
      restored_(FirstDisks(options_, backup)),
      ordinary_check_(options.ordinary_events != 0 ? std::make_unique<OrdinaryCheck>(verdict_) : nullptr),
      cluster_(ConfiguredWorld(), options_, verdict_, probes_),
      checkers_(
          world_, options_, cluster_, [](const pb::Command& command) { return TokenOf(command); }, verdict_, probes_),
      roster_(world_, cluster_),
      operator_(world_, options_, cluster_, roster_, probes_),
      tolerance_(cluster_, truth_, roster_, verdict_, probes_),
      workload_(world_, options_, cluster_, checkers_, roster_, verdict_, probes_, ordinary_check_.get()),
      api_watchers_(world_, options_, cluster_, checkers_, verdict_, probes_, ordinary_check_.get()),
      query_nodes_(MakeQueryNodes({world_, options_, cluster_, probes_, ordinary_check_.get()}, workload_)),
      backups_(world_, options_, cluster_, checkers_, verdict_, probes_),
      nemesis_(world_, options_, cluster_, checkers_, operator_, tolerance_, workload_, verdict_, probes_),
      liveness_(world_, options_, cluster_, checkers_, operator_, tolerance_, workload_, verdict_, probes_) {
  if (restored_) {
    cluster_.Import(*restored_);
  } else if (options.import_like != 0) {
    cluster_.ImportMembers();
  }
  cluster_.network().SetDescriber(DescribePacket);
  oracle_.SetEndListener([this](Oracle::Token token, const char* outcome) {
    if (world_.trace().detailed()) world_.Remark(io::MarkKind::kAnswered, {}, {}, token, outcome);
  });
  if (backup != nullptr) oracle_.StartAfter(backup->operations);
  current_world = &world_;
  current_states = &states_;
}

Experiment::~Experiment() { current_world = nullptr; }

RunResult Experiment::RunPhases(const io::SimBucket::Objects* later_bucket) {
  FormCluster();
  BeginFaults();
  if (later_bucket != nullptr) RollBack(*later_bucket);
  EndWorkload();
  Recover();
  RunQuietPhase();
  RunDrill();
  CheckArchive();
  CheckFindings();
  CountRestored();
  CheckRowsAgree(replicas_.history().rows(), "at the end", verdict_);
  CheckRowsHold(replicas_.history().rows(), replicas_.history().model(), "at the end", verdict_);
  return Result();
}

std::optional<Backup> Experiment::RunUntilBackup() {
  FormCluster();
  BeginFaults();
  RunFor(Millis(options_.restore_after_ms));
  std::optional<std::vector<std::string>> lines;
  const Instant give_up = world_.now() + kBackupRetry * kBackupAttempts;
  for (int attempt = 0; world_.now() < give_up && !lines && !IsOver(); ++attempt) {
    RunFor(kBackupRetry);
    if (const auto from = DrawExportable(attempt)) lines = TakeBackup(*from);
  }
  if (!lines || IsOver()) return std::nullopt;
  probes_.Hit(Probe::k_backup_taken);
  Backup backup{*std::move(lines)};
  RunFor(Millis(options_.restore_lag_ms));
  if (IsOver()) return std::nullopt;
  backup.operations = oracle_.begun();
  backup.seqs = replicas_.history().issued_seqs();
  return backup;
}

io::SimBucket::Objects Experiment::RunUntilRollback() {
  FormCluster();
  BeginFaults();
  RunFor(Millis(options_.restore_after_ms + options_.restore_lag_ms));
  return checkers_.archive().corrupter().IntactObjects();
}

LostCluster Experiment::RunUntilLoss() {
  LostCluster lost{RunUntilRollback(), {}, world_.now(), oracle_.begun()};
  const archive::Catalog catalog = archive::ReadCatalog(*cluster_.archive().bucket().Connect()).value();
  const auto ends = archive::FindIntervals(catalog, {});
  if (IsOver() || ends.empty() || ends.back()->to.seq == 0) return lost;
  const auto records = replicas_.history().ListAt("", ends.back()->to.index.Next());
  lost.records.emplace(records.begin(), records.end());
  io::SimBucket::Objects earlier = lost.bucket;
  std::erase_if(earlier, [&](const auto& object) {
    const auto log = archive::ParseLogName(object.first);
    return log && log->history == ends.back()->history() && log->last.index == ends.back()->to.index;
  });
  cluster_.archive().bucket().Load(earlier);
  const archive::Catalog earlier_catalog = archive::ReadCatalog(*cluster_.archive().bucket().Connect()).value();
  const auto earlier_ends = archive::FindIntervals(earlier_catalog, {});
  if (!earlier_ends.empty() && earlier_ends.back()->to.seq != 0) lost.earlier_bucket = std::move(earlier);
  return lost;
}

// Loads the archive of the lost cluster, often in two steps. Either the last upload arrives while a node prepares the
// restore, or a copy of the archive lacks its full backups at first.
void Experiment::LoadArchiveOf(const LostCluster& lost) {
  const auto load = [this](const io::SimBucket::Objects& objects) {
    cluster_.archive().bucket().Load(objects);
    checkers_.archive().OnRollback();
  };
  if (lost.records && world_.draws().Between(kLateUpload, 0, 0, 3) == 0) {
    probes_.Hit(Probe::k_archive_half_copied);
    io::SimBucket::Objects half = lost.bucket;
    std::erase_if(half, [](const auto& object) { return archive::ParseFullName(object.first).has_value(); });
    load(half);
    world_.After(kCopyTime, [load, objects = lost.bucket] { load(objects); });
    return;
  }
  if (!lost.earlier_bucket || world_.draws().Between(kLateUpload, 0, 0, 3) == 0) return load(lost.bucket);
  load(*lost.earlier_bucket);
  world_.After(Millis(2 * options_.archive_upload_ms), [load, objects = lost.bucket] { load(objects); });
}

// The cluster may have been lost before the first full backup of a history, or during the backup of its first writes.
// The nodes then wait until the operator prunes that incomplete history.
void Experiment::PruneIncomplete(const LostCluster& lost) {
  io::SimBucket left;
  left.Load(lost.bucket);
  const archive::Catalog catalog = archive::ReadCatalog(*left.Connect()).value();
  const auto is_incomplete = [&](const auto& object) {
    const auto history = archive::ParseHistory(object.first);
    const auto restores = [&](const archive::History& one) {
      const bool is_complete = !one.intervals.empty() && (one.intervals.back().to.seq > 0 || one.seq_max == 0);
      return is_complete && (!history || one.id == history);
    };
    return lost.bucket.contains(object.first) && std::ranges::none_of(catalog.histories, restores);
  };
  io::SimBucket::Objects objects = cluster_.archive().bucket().objects();
  if (std::erase_if(objects, is_incomplete) == 0) return;
  world_.Note("the operator prunes the incomplete history");
  cluster_.archive().bucket().Load(std::move(objects));
  checkers_.archive().OnRollback();
}

RunResult Experiment::RunAfterLoss(const LostCluster& lost) {
  oracle_.StartAfter(lost.operations);
  RunFor(lost.end - world_.now());
  LoadArchiveOf(lost);
  world_.After(kCopyTime + Millis(2 * options_.archive_upload_ms), [this, &lost] { PruneIncomplete(lost); });
  if (lost.records) checkers_.lineage().ExpectRestore(*lost.records);
  for (const NodeId id : cluster_.ids()) {
    // With `single` and nothing to restore, a stored term would correctly block the bootstrap, so no disk gets one.
    const bool may_have_term = options_.lost_term != 0 && (lost.records || options_.bootstrap_if_empty != 0);
    if (may_have_term && world_.draws().Chance(kLostTerm, io::ActorOf(id), kLostTermPpm)) {
      cluster_.LeaveTerm(id, Term(options_.lost_term));
    }
    cluster_.Start(id);
  }
  // The power may fail at any step of the restore.
  const Duration restore_span = Millis(6 * options_.archive_upload_ms);
  RunFor(
      Duration::Micros(static_cast<std::int64_t>(world_.draws().Between(kRestoreCrash, 0, 0, restore_span.micros()))));
  if (lost.records && world_.draws().Between(kRestoreCrash, 0, 0, 2) != 0) cluster_.Crash(cluster_.ids().front());
  return RunPhases();
}

RunResult Experiment::RunDisasters() {
  cluster_.observers().Add(disaster_check_.emplace(cluster_, verdict_, probes_));
  write_copies_.emplace(cluster_, verdict_, probes_);
  const DisasterTriage::Witness witness{std::bind_front(&WriteCopies::Audit, &*write_copies_),
                                        std::bind_front(&WriteCopies::OnSavedByOperator, &*write_copies_)};
  operator_.SetTriage(triage_.emplace(world_, cluster_, witness));
  operator_.SetAbsent(true);
  disaster_.emplace(world_, options_, cluster_, truth_, *disaster_check_, *write_copies_, probes_);
  FormCluster();
  if (IsOver()) return Result();
  disaster_->Start();
  for (const auto& node : query_nodes_) node->Start();
  nemesis_.Start();
  for (std::uint64_t strike = 0; strike < options_.disaster; ++strike) {
    RunFor(Millis(world_.draws().Between(kDisasterPause, 0, 300, 4000)));
    if (!IsOver()) disaster_->Strike([this](Duration span) { RunFor(span); });
  }
  RunFor(Millis(options_.fault_ms / 2));
  nemesis_.EndAll();
  for (const NodeId id : cluster_.ids()) cluster_.Start(id);
  RunFor(kDivergenceNoticed);
  disaster_check_->ExpectOneHistory();
  RunFor(kQuietCheck);
  disaster_->Stop();
  for (const auto& node : query_nodes_) node->Stop();
  if (options_.archive != 0) AwaitEarlyDeletionFindings();
  RunUntilGoal(OutageIsUrgent(cluster_));
  triage_->Begin();
  operator_.SetAbsent(false);
  if (!RunUntilGoal(
          {kAdviceLeadsToService, [this] { return triage_->IsOver() ? "" : "not all nodes serve one cluster"; }}))
    return Result();
  if (triage_->has_restored() && disaster_->HasSparedMajority())
    verdict_.Broken(kQuorumStays, "the operator has restored");
  write_copies_->ExpectServed(cluster_.ids().front());
  return Result();
}

RunResult Experiment::RunOrdinaryEvents() {
  FormCluster();
  BeginFaults();
  ReportToOrdinaryCheck();
  Drill drill = MakeDrill();
  for (std::uint64_t event = 0; event < options_.ordinary_events && !IsOver(); ++event)
    drill.RunOrdinaryEvent(*ordinary_check_);
  const auto is_ready = [](const auto& node) { return node->IsReady(); };
  Await([&] { return std::ranges::all_of(query_nodes_, is_ready); }, OrdinaryCheck::kCacheWaitMax * 2);
  EndWorkload();
  Recover();
  RunQuietPhase();
  return Result();
}

void Experiment::ReportToOrdinaryCheck() {
  ordinary_check_->OnApplied(replicas_.visible_end(), world_.now());
  for (const auto& node : query_nodes_) node->Report(*ordinary_check_);
  world_.After(kOrdinaryReportInterval, [this] { ReportToOrdinaryCheck(); });
}

RunResult Experiment::Result() {
  for (const auto& node : query_nodes_) node->CheckWrites(verdict_);
  RunResult result;
  result.failure = verdict_.failure();
  if (result.failure) {
    if (result.failure->failure_class == FailureClass::kLiveness) result.waits = WaitsIn(cluster_, truth_.Leader());
    if (triage_ ? operator_.HasSingle(cluster_.ids().front()) && triage_->HasUnclaimedBootstrap()
                : tolerance_.HasUnclaimedBootstrap())
      probes_.Hit(Limit::kUnclaimedBootstrap);
    result.limit = FindExcuse(probes_, *result.failure);
  }
  world_.Mix(replicas_.history().end().value());
  if (replicas_.history().end() > LogIndex(0))
    world_.Mix(replicas_.history().At(replicas_.history().end().Prev()).row_sum);
  result.digest = world_.digest();
  result.checkpoints = world_.checkpoints();
  result.events = world_.event_count();
  result.simulated = world_.now() - Instant();
  result.recovery = recovery_;
  result.history_end = replicas_.history().end();
  result.operations = oracle_.counts();
  const auto& network = cluster_.network().counts();
  probes_.Hit(Probe::k_unknown_was_applied, result.operations.unknown_applied);
  probes_.Hit(Probe::k_repeat_recognized, result.operations.repeats_applied);
  probes_.Hit(Probe::k_record_expired, replicas_.history().expired_count());
  probes_.Hit(Probe::k_messages_lost, network.lost);
  probes_.Hit(Probe::k_messages_duplicated, network.duplicated);
  probes_.Hit(Probe::k_ghosts, network.ghosts);
  result.probes = probes_;
  if (result.failure) world_.Narrate("the property is broken, at event " + std::to_string(world_.event_count()));
  result.story = world_.story();
  result.trace = world_.trace().Tail(extras_.trace_lines_max);
  result.decisions = world_.draws().Recorded();
  if (extras_.picture) result.picture = {world_.trace().All(), states_.changes()};
  return result;
}

std::optional<NodeId> Experiment::DrawExportable(int attempt) {
  std::vector<NodeId> able;
  for (const NodeId id : cluster_.ids()) {
    // A backup with undetected corruption would make the restored run meaningless.
    const bool is_sound = cluster_.Running(id) && histories_.InMain(id) && !replicas_.IsCorrupt(id);
    if (is_sound && !cluster_.Find(id)->status().state_defect) able.push_back(id);
  }
  if (able.empty()) return std::nullopt;
  return able[world_.draws().RawAt(kBackupFrom, 0, static_cast<std::uint64_t>(attempt)) % able.size()];
}

std::optional<std::vector<std::string>> Experiment::TakeBackup(NodeId from) {
  if (truth_.Leader() == from) probes_.Hit(Probe::k_backup_of_leader);
  const RaftCore& core = cluster_.Find(from)->raft().core();
  if (core.commit_end() < core.log().end()) probes_.Hit(Probe::k_backup_with_uncommitted);
  if (options_.restore_offline != 0) {
    std::vector<std::string> lines = ExportLines(*cluster_.Find(from));
    CheckBackup(lines, replicas_.history(), verdict_);
    ExpectedBackup(cluster_.Find(from)->Export().value(), replicas_.history()).Check(lines, verdict_);
    return lines;
  }
  const std::size_t epoch = histories_.Epoch(from);
  const auto ended = std::make_shared<std::optional<std::optional<std::vector<std::string>>>>();
  backups_.Take(from, [ended](auto lines) { ended->emplace(std::move(lines)); });
  RunUntil(world_.now() + kBackupTimeout, [&] { return ended->has_value(); });
  return histories_.Epoch(from) == epoch ? ended->value_or(std::nullopt) : std::nullopt;
}

void Experiment::CountRestored() {
  if (!restored_ || IsOver()) return;
  if (options_.shared_terms != 0) return probes_.Hit(Probe::k_leaders_shared_term, SharesTerm(*restored_) ? 1 : 0);
  probes_.Hit(options_.first_id == kFirstNewNodeId ? Probe::k_restored_other_ids : Probe::k_restored_same_ids);
  const LogIndex imported_end = restored_->disks.begin()->second.log.end();
  const LogIndex state_end = restored_->applied ? restored_->applied->index.Next() : LogIndex(0);
  // One entry for the membership, and one for each member's address.
  const std::uint64_t added = 1 + restored_->disks.size();
  if (state_end.value() + added < imported_end.value()) probes_.Hit(Probe::k_restored_tail_applied);
}

io::World& Experiment::ConfiguredWorld() {
  world_.draws().Override(extras_.schedule.decisions);
  if (extras_.schedule.only) world_.draws().LeaveNothingToChance();
  world_.draws().Record(extras_.record);
  if (extras_.trace_lines_max > io::TraceRing::kDefaultCapacity) world_.trace().SetCapacity(extras_.trace_lines_max);
  if (extras_.picture) {
    world_.trace().SetCapacity(kMarksMax);
    world_.trace().SetDetailed();
  }
  return world_;
}

template <class Enough>
void Experiment::RunUntil(Instant end, Enough enough) {
  if (extras_.picture) states_.RecordChanges(world_, cluster_);  // Phases also start and stop nodes between events.
  while (!IsOver() && world_.NextEventTime() <= end) {
    world_.StepOne();
    histories_.AfterEvent();
    if (extras_.picture) states_.RecordChanges(world_, cluster_);
    if (enough()) return;
    if (world_.event_count() > kEventsMax + world_.split_count()) {
      verdict_.NotLive(current_goal_ != nullptr ? current_goal_->property : kBounded,
                       "after " + std::to_string(kEventsMax) + " events, " + missing_);
    }
    if (extras_.until_event != 0 && world_.event_count() >= extras_.until_event) stopped_ = true;
  }
  if (!IsOver()) world_.RunUntil(end);
}

void Experiment::RunFor(Duration span) {
  RunUntil(world_.now() + span, [] { return false; });
}

void Experiment::Await(const std::function<bool()>& is_done, Duration timeout) {
  Instant looked_at = world_.now();
  RunUntil(looked_at + timeout, [&] {
    if (world_.now() - looked_at < Duration::Millis(10)) return false;
    looked_at = world_.now();
    return is_done();
  });
}

bool Experiment::RunUntilGoal(const Goal& goal) {
  const Goal* const outer = std::exchange(current_goal_, &goal);
  ProgressWatch watch;
  for (Instant look_at; !IsOver(); RunFor(goal.interval)) {
    missing_ = goal.missing();
    if (missing_.empty()) break;
    if (world_.now() < look_at) continue;
    look_at = world_.now() + kQuietCheck;
    if (watch.Advances(world_.now(), missing_, MixHash(ProgressFingerprint(), goal.work ? goal.work() : 0))) continue;
    verdict_.NotLive(goal.property, missing_ + ", and nothing has advanced for " +
                                        std::to_string(ProgressWatch::kStallMax.millis() / 1000) + " s");
  }
  current_goal_ = outer;
  return !IsOver();
}

// Only the slowest survivor counts. The liveness requests keep the other nodes applying entries even while one node is
// stuck.
std::uint64_t Experiment::ProgressFingerprint() {
  const std::vector<NodeId> core = liveness_.Core();
  std::uint64_t applied = UINT64_MAX;
  for (const NodeId id : has_survivors_ ? core : cluster_.ids())
    applied = std::min(applied, cluster_.Running(id) ? cluster_.ReadableEnd(id).value() : 0);
  std::uint64_t received = 0;
  for (const NodeId id : cluster_.ids())
    received += cluster_.Running(id) ? cluster_.Find(id)->status().transfers.received_bytes : 0;
  return MixHash(MixHash(applied, received), static_cast<std::uint64_t>(cluster_.network().Backlog().micros()));
}

void Experiment::AwaitReady(const NodeSet& machines) {
  Await([&] { return std::ranges::all_of(machines, std::bind_front(&Cluster::Ready, &cluster_)); }, kFormingMax);
}

void Experiment::AwaitWatchFeeds() {
  const auto missing = [this]() -> std::string {
    const auto feeds = [this](NodeId id) { return cluster_.Running(id) && cluster_.Find(id)->IsFeedingWatchers(); };
    return std::ranges::any_of(cluster_.ids(), feeds) ? "a watcher is behind" : api_watchers_.FindLaggingWatch();
  };
  const auto delivered = [this] { return probes_[Probe::k_watch_event] + probes_[Probe::k_watch_flushed]; };
  RunUntilGoal({.property = kFeedsDrain, .missing = missing, .work = delivered});
}

void Experiment::AwaitService() {
  if (IsOver()) return;
  liveness_.AskForService([this] { api_watchers_.ReopenHalf(); });
  RunUntilGoal({kConverges, [this] { return liveness_.Missing(); }});
  liveness_.StopAsking();
}

void Experiment::FormCluster() {
  if (options_.scenario == kOnlyScenario)
    world_.Note("a scenario begins on a fresh cluster, which `--set scenario=2` runs alone");
  if (restored_) world_.Note("the nodes have imported their directories");
  cluster_.Start(cluster_.ids().front());
  // Usually the first node becomes ready before the others start. After an import it cannot, because it needs a quorum.
  if (options_.import_like == 0 && !restored_ && options_.join_under_faults < 2 && options_.bootstrap_if_empty == 0)
    AwaitReady({NodeId(1)});
  for (const NodeId id : cluster_.ids()) {
    if (!IsOver()) cluster_.Start(id);
  }
  if (options_.join_under_faults == 0) AwaitReady(cluster_.ids());
}

void Experiment::BeginFaults() {
  if (IsOver()) return;
  workload_.Start();
  api_watchers_.Start();
  for (const auto& node : query_nodes_) node->Start();
  nemesis_.Start();
}

// A volume snapshot holds what a power cut would leave. Only the bucket keeps what happened after the snapshots.
void Experiment::RollBack(const io::SimBucket::Objects& later_bucket) {
  RunFor(Millis(options_.restore_after_ms));
  if (IsOver()) return;
  world_.Note("all volumes return to snapshots of this moment");
  probes_.Hit(Probe::k_rolled_back);
  cluster_.HoldStartsUntil(world_.now() + Millis(options_.restore_lag_ms));
  for (const NodeId id : NodeSet(cluster_.ids())) {
    if (!cluster_.StepOf(id)) continue;
    cluster_.Crash(id);
    cluster_.Start(id);
  }
  cluster_.archive().bucket().Load(later_bucket);
  checkers_.archive().OnRollback();
  RunFor(Millis(options_.restore_lag_ms));
}

void Experiment::EndWorkload() {
  const std::uint64_t tail = std::min(options_.quiet_tail_ms, options_.fault_ms);
  RunFor(Millis(options_.fault_ms - tail));
  workload_.Stop();
  for (const auto& node : query_nodes_) node->Stop();
  RunFor(Millis(tail));
}

void Experiment::Recover() {
  if (IsOver()) return;
  checkers_.archive().RestoreDrawnPoints();
  nemesis_.EndAll();
  liveness_.Heal();
  has_survivors_ = true;
  // A narrow link drains its queue at the old rate, which takes minutes for a large value. Its fault ends only then.
  const Instant began = world_.now() + cluster_.network().Backlog();
  AwaitService();
  if (!IsOver() && options_.ordinary_events == 0) recovery_ = std::max(world_.now() - began, Duration());
}

std::string Experiment::FindUnsettledActivity() {
  AwaitWatchFeeds();
  const auto leadership = liveness_.Leadership();
  const std::uint64_t sent = cluster_.network().counts().sent;
  RunFor(kQuietCheck);
  if (!leadership.first || liveness_.Leadership() != leadership) return "the leader or the term keeps changing";
  if (std::string unfreed = liveness_.FindUnfreedWatchMemory(); !unfreed.empty()) return unfreed;
  const bool is_quiet = cluster_.network().counts().sent - sent <= liveness_.QuietMessagesMax();
  return is_quiet ? "" : "every second has more than " + std::to_string(liveness_.QuietMessagesMax()) + " messages";
}

void Experiment::RunQuietPhase() {
  api_watchers_.Stop();
  if (!RunUntilGoal({kAnsweredOnce, std::bind_front(&Workload::FindUnanswered, &workload_)})) return;
  // Wait for messages that the last faults have delayed, possibly by seconds.
  RunFor(std::max(cluster_.network().LastArrival() - world_.now(), Duration()));
  if (!RunUntilGoal({kComesToRest, [this] { return FindUnsettledActivity(); }})) return;
  liveness_.CheckAtRest();
  api_watchers_.CheckNoneAbandoned();
  for (const Goal& goal : checkers_.GoalsAtRest()) RunUntilGoal(goal);
}

// Faults can leave a cluster in any state, so a procedure may legitimately fail after them. A missed expectation then
// ends only the procedure. The cluster must still stay safe, and serve again.
Drill Experiment::MakeDrill() {
  const bool is_exact = options_.scenario == kOnlyScenario || options_.ordinary_events != 0;
  const auto expect = [this, is_exact](const std::function<bool()>& is_done, Duration timeout,
                                       const std::string& complaint) {
    Await(is_done, timeout);
    if (IsOver() || is_done()) return !IsOver();
    if (is_exact) {
      verdict_.NotLive(kProceduresSucceed, complaint);
    } else {
      probes_.Hit(Probe::k_drill_abandoned);
    }
    world_.Note("the operator gives up: " + complaint);
    return false;
  };
  return {world_,    options_,  cluster_,
          checkers_, operator_, tolerance_,
          probes_,   expect,    std::bind_front(&Experiment::RunUntilGoal, this)};
}

void Experiment::RunDrill() {
  const bool is_scenario = options_.scenario == kOnlyScenario;
  Drill drill = MakeDrill();
  if (is_scenario && !IsOver()) drill.InspectLogSizes(liveness_.Core(), verdict_);
  if (!is_scenario && !IsOver()) drill.MaybeDisturbFollower(liveness_.Core());
  if (options_.drill_orders == 0) return;
  AwaitService();
  for (std::uint64_t order = 0; order < options_.drill_orders && !IsOver(); ++order) {
    drill.RunProcedure(liveness_.Core());
    AwaitService();
  }
  if (IsOver()) return;
  if (is_scenario) return drill.Inspect(liveness_.Core(), verdict_);
  drill.MaybeCheckAutomation(liveness_.Core());
  AwaitService();
}

void Experiment::CheckFindings() {
  if (IsOver() || options_.inspection == 0 || liveness_.Core() != cluster_.nodes() || cluster_.copy_count() > 0) return;
  world_.Note("the operator sets all clocks right");
  for (const NodeId id : cluster_.ids()) {
    cluster_.machine(id).clock().SetDrift(0);
    cluster_.machine(id).clock().SetWallSkew(0);
  }
  RunUntilGoal(FindingsEnd(cluster_));
}

std::vector<io::StoryLine> StoryOfRunUnderWay() {
  return current_world == nullptr ? std::vector<io::StoryLine>() : current_world->story();
}

std::vector<std::string> TraceOfRunUnderWay(std::size_t lines_max) {
  if (current_world == nullptr) return {};
  return current_world->trace().Tail(lines_max);
}

std::vector<io::Decision> DecisionsOfRunUnderWay() {
  return current_world == nullptr ? std::vector<io::Decision>() : current_world->draws().Recorded();
}

Picture PictureOfRunUnderWay() {
  return current_world == nullptr ? Picture() : Picture{current_world->trace().All(), current_states->changes()};
}

}  // namespace metasrv::sim
