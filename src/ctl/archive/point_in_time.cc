#include "ctl/archive/point_in_time.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/archive/selection.h"
#include "ctl/archive/texts.h"
#include "ctl/offline/backup_texts.h"

namespace metasrv::ctl {

std::expected<PointInTime, std::string> PointInTime::Find(const ArchiveSource& source, const ArchiveBackend& backend,
                                                          const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto target, TargetOf(source));
  ASSIGN_OR_RETURN(auto opened, OpenArchive::Open(source.url, source.key_file, backend, terminal));
  ASSIGN_OR_RETURN(const auto interval, SelectInterval(opened->catalog(), target));
  RETURN_IF_ERROR(opened->CheckKey(interval->history()));
  PointInTime point(source, std::move(opened), target, *interval, "--to-index");
  point.WarnOfNewerHistories();
  return point;
}

PointInTime::PointInTime(const ArchiveSource& source, std::shared_ptr<OpenArchive> opened,
                         const archive::Target& target, const archive::Interval& interval, std::string index_flag)
    : source_(&source),
      archive_(std::move(opened)),
      target_(target),
      interval_(&interval),
      index_flag_(std::move(index_flag)) {}

void PointInTime::WarnOfNewerHistories() const {
  if (target_.time || target_.index || target_.history) return;
  for (const archive::History& other : catalog().histories) {
    if (!other.intervals.empty() || !other.log_end || other.log_end->time <= interval_->to.time) continue;
    archive_->terminal().err << "WARN: history " << ShortName(other.id) << " goes on to " << PointText(*other.log_end)
                             << ", but has no complete full backup and cannot be restored" << std::endl;
  }
}

std::string PointInTime::Preamble() const {
  return "    From: " + source_->url + ", history " + ShortName(history()) + "\n    Up to: " + TargetText(target_) +
         "\n";
}

std::expected<std::unique_ptr<TempState>, std::string> PointInTime::Replay(const std::string& temp_dir) {
  return ReplayFrom(BasesFor(*interval_, target_), temp_dir, {});
}

std::expected<std::unique_ptr<TempState>, std::string> PointInTime::ReplayFrom(
    std::span<const archive::FullBackup> bases, const std::string& temp_dir,
    const archive::ScratchState::OnApplied& on_applied) {
  const Terminal& terminal = archive_->terminal();
  const std::string parent = source_->temp_dir.value_or(temp_dir);
  SayTempDir(parent, terminal);
  for (const archive::FullBackup& base : bases) {
    const archive::Plan plan = PlanFrom(*interval_, base, target_);
    terminal.err << "    Full backup: " << PointText(base.at) << "; log objects: " << plan.logs.size() << std::endl;
    auto state = TempState::Replay(*archive_, plan, parent, on_applied);
    if (state) {
      RETURN_IF_ERROR(CheckHashes((*state)->replayed()));
      return *std::move(state);
    }
    const ReplayFailure& failure = state.error();
    if (failure.part != ReplayFailure::Part::kFullBackup || !failure.IsOfObject()) {
      return std::unexpected(Explain(failure));
    }
    PrintOneLine(terminal.err, "WARN: " + failure.error.detail + "; looking for an older full backup");
  }
  return std::unexpected("history " + ShortName(history()) +
                         " has no good full backup before this point. `backup verify` shows what can be restored");
}

std::string PointInTime::Explain(const ReplayFailure& failure) const {
  if (!failure.IsOfObject()) return failure.error.detail;
  return failure.error.detail + ". The replay is good up to " +
         PointText(failure.last_good_index, failure.last_good_time) + ": get that with --history " +
         ShortName(history()) + " " + index_flag_ + " " + std::to_string(failure.last_good_index.value()) +
         ". `backup verify` shows whether a later full backup can be restored";
}

std::expected<void, std::string> PointInTime::CheckHashes(const archive::Replayed& replayed) const {
  for (const std::string& name : replayed.mismatches) {
    archive_->terminal().err << "WARN: '" << name << "' records another state hash than the replay has there"
                             << std::endl;
  }
  if (replayed.has_last_hash_matched || source_->ignore_state_hash) return {};
  return std::unexpected(
      "the replay does not arrive at the last recorded state hash, so its state may not be the one that the cluster "
      "had. Choose a point before the first object named above, or accept this state with --ignore-state-hash");
}

std::string PointInTime::Text(const archive::Replayed& replayed) const {
  return "History: " + ShortName(history()) + "\nReached: " + PointText(replayed.index, replayed.time) +
         "\nArchivedStateHash: " + StateHashText(replayed.state_hash) + "\n";
}

nlohmann::ordered_json PointInTime::Json(const archive::Replayed& replayed) const {
  using Value = nlohmann::ordered_json;
  return {{"url", source_->url},
          {"cluster", ClusterText(history().cluster)},
          {"history", ShortName(history())},
          {"to_time", target_.time ? Value(TimeText(*target_.time)) : Value(nullptr)},
          {"reached", PointJson(replayed.index, replayed.time)},
          {"seq", replayed.seq},
          {"state_hash", StateHashText(replayed.state_hash)},
          {"hashes_compared", replayed.hashes_compared},
          {"hash_mismatches", replayed.mismatches}};
}

}  // namespace metasrv::ctl
