#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>
#include <vector>

#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/archive/commands.h"
#include "ctl/sources/replaying.h"
#include "ctl/sources/selection.h"
#include "ctl/terminal/archive_texts.h"
#include "ctl/terminal/progress.h"
#include "replay/full_reader.h"

namespace metasrv::ctl {
namespace {

// What a replay has shown to be restorable.
struct VerifiedRange {
  archive::FullBackup base;
  LogIndex to_index;
  WallMillis to_time;
};

// Reads every object that a restore may need. Errors: only those of the temporary state; all else is a finding.
class ArchiveVerifier {
 public:
  ArchiveVerifier(OpenArchive& opened, std::string temp_dir)
      : archive_(opened), err_(opened.terminal().err), temp_dir_(std::move(temp_dir)) {}

  CommandResult VerifyHistory(const archive::History& history) {
    const std::string name = "history " + ShortName(history.id);
    if (history.intervals.empty()) {
      err_ << "WARN: " << name << " has no complete full backup, so nothing can be restored from it" << std::endl;
      return {};
    }
    if (const auto fits = archive_.CheckKey(history.id); !fits) {
      AddFinding(fits.error() + "; --history verifies a single history");
      return {};
    }
    const auto missing = [&](const archive::Mark& after, const archive::Mark& before) {
      AddFinding(name + " lacks log objects between " + PointText(after) + " and " + PointText(before));
    };
    for (std::size_t i = 0; i < history.intervals.size(); ++i) {
      if (i > 0) missing(history.intervals[i - 1].to, history.intervals[i].from());
      RETURN_IF_ERROR(VerifyInterval(history.intervals[i]));
    }
    if (const auto end = UnreachableEnd(history)) missing(history.intervals.back().to, *end);
    return {};
  }

  void Print(std::ostream& out) const {
    for (const auto& [base, index, time] : ranges_) {
      out << "Restorable: history " << ShortName(base.history) << ": " << PointText(base.at) << " to "
          << PointText(index, time) << "\n";
    }
    out << "FullBackups: " << good_fulls_ << "\nEntries: " << entries_ << "\nStateHashes: " << hashes_
        << "\nFindings: " << findings_.size() << "\n";
  }

  [[nodiscard]] nlohmann::ordered_json Json() const {
    auto ranges = nlohmann::ordered_json::array();
    for (const auto& [base, index, time] : ranges_) {
      ranges.push_back({{"history", ShortName(base.history)},
                        {"from", PointJson(base.at.index, base.at.time)},
                        {"to", PointJson(index, time)}});
    }
    return {{"restorable", std::move(ranges)},
            {"full_backups", good_fulls_},
            {"entries", entries_},
            {"state_hashes", hashes_},
            {"findings", findings_}};
  }

  [[nodiscard]] CommandResult Verdict() const {
    if (ranges_.empty()) return std::unexpected("nothing was found to be restorable");
    if (findings_.empty()) return {};
    return std::unexpected("findings: " + std::to_string(findings_.size()) +
                           ". Only the intervals that are listed as restorable were replayed without an error");
  }

 private:
  CommandResult VerifyInterval(const archive::Interval& interval) {
    err_ << "    Replaying " << IntervalText(interval) << std::endl;
    for (std::span<const archive::FullBackup> fulls = interval.fulls; !fulls.empty();) {
      ASSIGN_OR_RETURN(const auto covered, ReplayFrom(interval, fulls));
      for (const archive::FullBackup& full : fulls.subspan(1, covered - 1)) Read(full);
      fulls = fulls.subspan(covered);
    }
    return {};
  }

  // Replays from the first of `fulls`. Returns how many of them need no replay of their own, at least 1.
  std::expected<std::size_t, std::string> ReplayFrom(const archive::Interval& interval,
                                                     std::span<const archive::FullBackup> fulls) {
    const archive::FullBackup& base = fulls.front();
    const auto state = ReplayPlan(archive_, PlanFrom(interval, base, {}), temp_dir_,
                                  [this](const archive::TimedEntry&, const sm::Applied&) { ++entries_; });
    if (state) {
      const replay::Replayed& replayed = (*state)->replayed();
      ++good_fulls_;
      hashes_ += replayed.hashes_compared;
      for (const std::string& name : replayed.mismatches) {
        AddFinding("'" + name + "' records another state hash than the replay has there");
      }
      // The newest full backup may lead to the recorded hash where this one does not.
      if (!replayed.has_last_hash_matched) return std::max<std::size_t>(fulls.size() - 1, 1);
      ranges_.push_back({base, interval.to.index, interval.to.time});
      return fulls.size();
    }
    const replay::Failure& failure = state.error();
    if (failure.part == replay::Failure::Part::kTempState) return std::unexpected(Explain(failure));
    AddFinding(failure.error.detail);
    if (failure.part == replay::Failure::Part::kBase) return 1;
    ++good_fulls_;
    ranges_.push_back({base, failure.last_good_index, std::max(base.at.time, failure.last_good_time)});
    return std::ranges::count_if(fulls, [&](const auto& full) { return full.at.index <= failure.last_good_index; });
  }

  void Read(const archive::FullBackup& full) {
    io::Result<void> read;
    {
      Progress progress(archive_.terminal(), "Full backup: ", "lines");
      read = replay::ReadFull(archive_.bucket(), full, nullptr, *archive_.terminal().workers.Start("archive-read"),
                              [&] { progress.Advance([] { return std::nullopt; }); });
    }
    if (!read) return AddFinding(read.error().detail);
    ++good_fulls_;
  }

  // Two replays may fail at the same object.
  void AddFinding(std::string text) {
    if (std::ranges::find(findings_, text) != findings_.end()) return;
    PrintOneLine(err_, "finding: " + text);
    findings_.push_back(std::move(text));
  }

  OpenArchive& archive_;
  std::ostream& err_;
  const std::string temp_dir_;
  std::vector<VerifiedRange> ranges_;
  std::vector<std::string> findings_;
  std::uint64_t good_fulls_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t hashes_ = 0;
};

}  // namespace

CommandResult Execute(const BackupVerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  const SourceOptions& source = command.from;
  ASSIGN_OR_RETURN(const auto opened, OpenArchive::Open(source.url, source.key_file, backends, terminal));
  ASSIGN_OR_RETURN(const auto tag, HistoryOf(source, opened->catalog()));
  const std::string temp_dir = source.temp_dir.value_or(terminal.temp_dir);
  terminal.err << "\nVerify:\n    From: " << source.url << "\n";
  SayTempDir(temp_dir, terminal);
  ArchiveVerifier verifier(*opened, temp_dir);
  for (const archive::History& history : opened->catalog().histories) {
    if (tag && *tag != history.id.tag) continue;
    RETURN_IF_ERROR(verifier.VerifyHistory(history));
  }
  if (command.json) {
    terminal.out << JsonLine(verifier.Json());
  } else {
    verifier.Print(terminal.out);
  }
  return verifier.Verdict();
}

}  // namespace metasrv::ctl
