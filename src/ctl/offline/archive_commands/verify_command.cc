#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/offline/archive_commands/commands.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/selection.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "restore/full_reader.h"

namespace metasrv::ctl {
namespace {

// A range of log entries that a replay has shown to be restorable.
struct VerifiedRange {
  archive::FullBackup base;
  LogIndex to_index;
  WallMillis to_time;
};

// A finding of `backup verify`: the reason why some points cannot be restored.
struct RestoreObstacle {
  std::string text;
  // The fields below identify the affected objects. The finding is dropped if retention has deleted them meanwhile.
  std::optional<archive::HistoryId> history{};
  std::optional<LogIndex> after{};          // set if the log entries after this index are affected
  std::optional<std::uint64_t> full_tag{};  // set if the full backup with this tag is affected
};

bool IsExpired(const RestoreObstacle& finding, const archive::Catalog& catalog) {
  if (!finding.history) return false;
  const auto history = std::ranges::find(catalog.histories, *finding.history, &archive::History::id);
  if (history == catalog.histories.end() || history->intervals.empty()) return true;
  if (finding.after) return history->intervals.front().from().index > *finding.after;
  return std::ranges::none_of(history->intervals, [&](const archive::Interval& interval) {
    return std::ranges::count(interval.fulls, finding.full_tag, &archive::FullBackup::tag) > 0;
  });
}

// A full backup can be uploaded before the log objects that lead up to it, which looks like a gap. This function waits
// for those objects, so that they are reported as missing only if they do not arrive.
CommandResult AwaitLogs(OpenArchive& opened, const std::string& url) {
  bool has_waited = false;
  for (const archive::History& history : opened.catalog().histories) {
    if (history.intervals.size() < 2) continue;
    const LogIndex full = history.intervals.back().from().index;
    if (history.log_end && history.log_end->index >= full) continue;
    opened.terminal().err << "    Waiting for the log of history " << ShortName(history.id) << std::endl;
    RETURN_IF_ERROR(opened.AwaitEntry(history.id, full));
    has_waited = true;
  }
  return has_waited ? opened.List(url) : CommandResult();
}

// Implements `backup verify`: reads every object that a restore may need.
// Errors: only failures of the temporary state. A problem of the archive is recorded as a finding instead.
class ArchiveVerifier {
 public:
  ArchiveVerifier(OpenArchive& opened, std::string temp_dir)
      : archive_(opened), err_(opened.terminal().err), temp_dir_(std::move(temp_dir)) {}

  CommandResult VerifyHistory(const archive::History& history) {
    const std::string name = "history " + ShortName(history.id);
    if (history.intervals.empty()) {
      const std::string text = name + " has no complete full backup, so nothing can be restored from it";
      if (HoldsCurrentState(history)) AddFinding({text + ", and it has the newest writes of its cluster"});
      if (!HoldsCurrentState(history)) err_ << "WARN: " << Printable(text) << std::endl;
      return {};
    }
    if (const auto fits = archive_.CheckKey(history.id); !fits) {
      AddFinding({fits.error() + "; repeat --key-file for each key, or verify a single history with --history"});
      return {};
    }
    if (HasClockSkew(history, archive_.terminal().clock.WallNow())) {
      err_ << "WARN: the clocks of the store and of " << name << " differ, which puts --to-time in doubt" << std::endl;
    }
    const auto missing = [&](const archive::Mark& after, const archive::Mark& before) {
      AddFinding({name + " lacks log objects between " + PointText(after) + " and " + PointText(before), history.id,
                  after.index});
    };
    for (std::size_t i = 0; i < history.intervals.size(); ++i) {
      if (i > 0) missing(history.intervals[i - 1].to, history.intervals[i].from());
      RETURN_IF_ERROR(VerifyInterval(history.intervals[i]));
    }
    if (const auto end = UnreachableEnd(history)) missing(history.intervals.back().to, *end);
    return {};
  }

  // Lists the archive again, and drops the findings about objects that retention has deleted during the verification.
  CommandResult DropExpiredFindings(const std::string& url) {
    if (std::ranges::none_of(findings_, [](const RestoreObstacle& finding) { return finding.history.has_value(); }))
      return {};
    RETURN_IF_ERROR(archive_.List(url));
    std::erase_if(findings_, [this](const RestoreObstacle& finding) { return IsExpired(finding, archive_.catalog()); });
    return {};
  }

  // Adds a finding if the newest restorable point is older than `age_max`. `now` is when the archive was listed.
  void CheckAge(Duration age_max, WallMillis now) {
    if (ranges_.empty()) return;
    const std::uint64_t end = std::ranges::max(ranges_, {}, &VerifiedRange::to_time).to_time.value();
    const std::uint64_t age = std::max(now.value(), end) - end;
    if (age <= static_cast<std::uint64_t>(age_max.millis())) return;
    AddFinding(
        {"the newest restorable point is " + AgeText(age) + " old, and --max-age is " + FormatDuration(age_max)});
  }

  void PrintFindings() const {
    for (const RestoreObstacle& finding : findings_) PrintOneLine(err_, "finding: " + finding.text);
  }

  void Print(std::ostream& out) const {
    for (const auto& [base, index, time] : ranges_) {
      out << "Restorable: history " << ShortName(base.history) << ": " << PointText(base.at) << " to "
          << PointText(index, time) << "\n";
    }
    out << "FullBackups: " << valid_full_backups_ << "\nEntries: " << entries_ << "\nStateHashes: " << hashes_
        << "\nFindings: " << findings_.size() << "\n";
  }

  [[nodiscard]] nlohmann::ordered_json Json() const {
    auto ranges = nlohmann::ordered_json::array();
    for (const auto& [base, index, time] : ranges_) {
      ranges.push_back({{"history", ShortName(base.history)},
                        {"from", PointJson(base.at.index, base.at.time)},
                        {"to", PointJson(index, time)}});
    }
    auto findings = nlohmann::ordered_json::array();
    for (const RestoreObstacle& finding : findings_) findings.push_back(finding.text);
    return {{"restorable", std::move(ranges)},
            {"full_backups", valid_full_backups_},
            {"entries", entries_},
            {"state_hashes", hashes_},
            {"findings", std::move(findings)}};
  }

  [[nodiscard]] CommandResult Verdict() const {
    if (ranges_.empty()) return std::unexpected("nothing was found to be restorable");
    if (findings_.empty()) return {};
    return std::unexpected("findings: " + std::to_string(findings_.size()) +
                           ". Only the intervals that are listed as restorable were replayed without an error");
  }

 private:
  // Returns whether `history` has the newest writes of its cluster, so that no other history can restore them.
  [[nodiscard]] bool HoldsCurrentState(const archive::History& history) const {
    return history.log_end && std::ranges::none_of(archive_.catalog().histories, [&](const archive::History& other) {
             if (other.id.cluster != history.id.cluster || other.intervals.empty()) return false;
             return other.id > history.id || other.intervals.back().to.time >= history.log_end->time;
           });
  }

  CommandResult VerifyInterval(const archive::Interval& interval) {
    err_ << "    Replaying " << IntervalText(interval) << std::endl;
    for (std::span<const archive::FullBackup> fulls = interval.fulls; !fulls.empty();) {
      ASSIGN_OR_RETURN(const auto covered, ReplayFrom(interval, fulls));
      for (const archive::FullBackup& full : fulls.subspan(1, covered - 1)) CheckReadable(full);
      fulls = fulls.subspan(covered);
    }
    return {};
  }

  // Replays from the first of `fulls`. Returns how many of `fulls` this replay covers (at least 1); the others need a
  // replay of their own.
  std::expected<std::size_t, std::string> ReplayFrom(const archive::Interval& interval,
                                                     std::span<const archive::FullBackup> fulls) {
    const archive::FullBackup& base = fulls.front();
    const auto state =
        ReplayPlan(archive_, PlanFrom(interval, base, {}), temp_dir_,
                   {.on_applied = [this](const archive::TimedEntry&, const sm::Applied&) { ++entries_; }});
    if (state) {
      const restore::Replayed& replayed = (*state)->replayed();
      ++valid_full_backups_;
      hashes_ += replayed.hashes_compared;
      for (const std::string& name : replayed.mismatches) {
        AddFinding({"'" + name + "' records another state hash than the replay has there"});
      }
      // The replay has missed the last recorded hash. A replay from the newest full backup may still match it.
      if (!replayed.has_last_hash_matched) return std::max<std::size_t>(fulls.size() - 1, 1);
      ranges_.push_back({base, interval.to.index, interval.to.time});
      return fulls.size();
    }
    const restore::Failure& failure = state.error();
    if (failure.part == restore::Failure::Part::kTempState) return std::unexpected(Explain(failure));
    if (failure.part == restore::Failure::Part::kBase) {
      AddFinding({failure.error.detail, base.history, std::nullopt, base.tag});
      return 1;
    }
    AddFinding({failure.error.detail, base.history, failure.last_good_index});
    ++valid_full_backups_;
    ranges_.push_back({base, failure.last_good_index, std::max(base.at.time, failure.last_good_time)});
    return std::ranges::count_if(fulls, [&](const auto& full) { return full.at.index <= failure.last_good_index; });
  }

  // Checks that `full` is readable. Corruption is only a warning, because a replay from an older full backup has
  // already covered every point after `full`. A backup of a newer release is a finding, because a restore stops at it.
  void CheckReadable(const archive::FullBackup& full) {
    io::Result<void> read;
    {
      Progress progress(archive_.terminal(), "Full backup: ", "lines");
      read = restore::ReadFull(archive_.bucket(), full, nullptr, *archive_.terminal().workers.Start("archive-read"),
                               [&](std::uint64_t count) { progress.Advance([] { return std::nullopt; }, count); });
    }
    if (read) {
      ++valid_full_backups_;
    } else if (read.error().kind == io::ErrorKind::kIncompatible) {
      AddFinding({read.error().detail, full.history, std::nullopt, full.tag});
    } else {
      PrintOneLine(err_, "WARN: " + read.error().detail + "; a restore takes the full backup before it");
    }
  }

  // Ignores a duplicate, because two replays may fail at the same object.
  void AddFinding(RestoreObstacle finding) {
    if (std::ranges::count(findings_, finding.text, &RestoreObstacle::text) == 0)
      findings_.push_back(std::move(finding));
  }

  OpenArchive& archive_;
  std::ostream& err_;
  const std::string temp_dir_;
  std::vector<VerifiedRange> ranges_;
  std::vector<RestoreObstacle> findings_;
  std::uint64_t valid_full_backups_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t hashes_ = 0;
};

}  // namespace

CommandResult Execute(const BackupVerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  const SourceOptions& source = command.from;
  const auto age_max = ParseDuration(command.max_age.value_or("1s"));
  if (!age_max) return std::unexpected("--max-age: " + age_max.error());
  const WallMillis now = terminal.clock.WallNow();
  ASSIGN_OR_RETURN(const auto opened, OpenArchive::Open(source, backends, terminal));
  ASSIGN_OR_RETURN(const auto tag, HistoryOf(source, opened->catalog()));
  const std::string temp_dir = source.temp_dir.value_or(terminal.temp_dir);
  terminal.err << "\nVerify:\n    From: " << source.url << "\n";
  terminal.err << TempDirLine(temp_dir, terminal) << std::flush;
  RETURN_IF_ERROR(AwaitLogs(*opened, source.url));
  ArchiveVerifier verifier(*opened, temp_dir);
  for (const archive::History& history : opened->catalog().histories) {
    if (tag && *tag != history.id.tag) continue;
    RETURN_IF_ERROR(verifier.VerifyHistory(history));
  }
  RETURN_IF_ERROR(verifier.DropExpiredFindings(source.url));
  if (command.max_age) verifier.CheckAge(*age_max, now);
  verifier.PrintFindings();
  if (command.json) {
    terminal.out << JsonLine(verifier.Json());
  } else {
    verifier.Print(terminal.out);
  }
  return verifier.Verdict();
}

}  // namespace metasrv::ctl
