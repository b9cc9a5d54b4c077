#include "archive/replay.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "archive/parsed_log.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

constexpr std::size_t kMismatchesMax = 20;

// Parses the log objects of a plan and prefetches their rows, one object ahead of the caller.
class LogReader {
 public:
  LogReader(const Bucket& bucket, std::span<const LogObject> logs, ScratchState& state, io::Worker& worker)
      : bucket_(bucket), state_(state), worker_(worker), logs_(logs) {
    ParseAhead();
    PrefetchAhead({});
  }
  ~LogReader() { worker_.WaitForJobs(0); }
  LogReader(const LogReader&) = delete;
  LogReader& operator=(const LogReader&) = delete;

  // Gives the object's rows to the state. The result is valid until the next call. Requires: an object is left.
  [[nodiscard]] io::Result<ParsedLog*> Next() {
    // On a large state the reads take longer than all else, so this thread helps with them.
    worker_.WaitForJobs(1);
    prefetch_->Read(*view_);
    worker_.WaitForJobs(0);
    view_.reset();
    if (!ahead_) return std::unexpected(ahead_.error());
    std::swap(current_, *ahead_);
    PrefetchedRows rows = prefetch_->Take();
    ParseAhead();
    if (!state_.Cache(rows)) return ScratchFailed();
    PrefetchAhead(std::move(rows));
    return &current_;
  }

 private:
  void ParseAhead() {
    worker_.Add([this] {
      ahead_ = {};
      if (!logs_.empty()) ahead_ = Parse(std::exchange(logs_, logs_.subspan(1)).front());
      prefetch_.emplace(ahead_ ? KeysNamedBy(ahead_->commands) : std::vector<std::string_view>());
    });
  }

  [[nodiscard]] io::Result<ParsedLog> Parse(const LogObject& log) const {
    ASSIGN_OR_RETURN(auto content, ReadLog(bucket_, log));
    return ParseCommands(std::move(content));
  }

  // The worker frees `old_rows`, which it has allocated.
  void PrefetchAhead(PrefetchedRows old_rows) {
    view_ = state_.store().NewSnapshot();
    worker_.Add([this, old_rows = std::move(old_rows)]() mutable {
      old_rows = {};
      prefetch_->Read(*view_);
    });
  }

  const Bucket& bucket_;
  ScratchState& state_;
  io::Worker& worker_;
  ParsedLog current_;
  // The worker uses these.
  std::span<const LogObject> logs_;  // not yet read
  io::Result<ParsedLog> ahead_;
  std::optional<RowPrefetch> prefetch_;
  std::shared_ptr<const sm::Snapshot> view_;
};

class Replayer {
 public:
  Replayer(const Plan& plan, ScratchState& state, const ReplayObserver& observer)
      : plan_(plan), state_(state), observer_(observer), checkpoints_(plan.checkpoints) {}

  // Applies the entries that are new and within the target. False: the target is reached.
  io::Result<bool> Add(const LogObject& log, ParsedLog& parsed) {
    const LogContent& content = parsed.content;
    const std::span<const TimedEntry> all = content.entries;
    const std::size_t known = last().index.Next().value() - log.first.value();
    if (!Continues(content, all.first(known))) {
      return Corrupt(NameOf(log), "it does not continue entry " + ToString(last()) +
                                      "; two copies of one cluster may have written to this archive");
    }
    const auto fresh = all.subspan(known);
    const auto end = std::ranges::find_if(fresh, [this](const TimedEntry& entry) { return IsBeyondTarget(entry); });
    const auto unknown = std::ranges::upper_bound(parsed.unknown_commands, last().index, {}, &LogId::index);
    if (unknown != parsed.unknown_commands.end() && (end == fresh.end() || unknown->index < end->entry.id.index)) {
      return std::unexpected(io::Error{io::ErrorKind::kIncompatible,
                                       "entry " + ToString(*unknown) + " in the object '" + NameOf(log) +
                                           "' has a command that this version does not know; use the version that "
                                           "wrote the archive, or restore to an earlier index"});
    }
    if (!Apply({fresh.begin(), end}, std::span(parsed.commands).subspan(known))) return ScratchFailed();
    if (end != fresh.end()) return false;
    time_ = log.last.time;
    if (content.state_hash) Compare(*content.state_hash, NameOf(log));
    return true;
  }

  Replayed Result() && {
    const sm::Machine& machine = state_.machine();
    result_.index = last().index;
    result_.time = machine.log_time();
    result_.seq = machine.last_seq().value();
    result_.state_hash = machine.state_hash();
    return std::move(result_);
  }

 private:
  [[nodiscard]] LogId last() const { return state_.machine().last_applied().value(); }

  // `known`: the object's entries up to the last applied one. Index, term and millisecond identify an entry, even
  // between clusters whose terms count from the same backup.
  [[nodiscard]] bool Continues(const LogContent& content, std::span<const TimedEntry> known) const {
    WallMillis time = content.previous_time;
    for (const TimedEntry& entry : known) time = std::max(time, entry.time);
    const Term term = known.empty() ? content.previous_term : known.back().entry.id.term;
    return term == last().term && (time == WallMillis() || time_ == WallMillis() || time == time_);
  }

  [[nodiscard]] bool IsBeyondTarget(const TimedEntry& timed) const {
    const Target& target = plan_.target;
    return (target.time && timed.time > *target.time) || (target.index && timed.entry.id.index > *target.index);
  }

  [[nodiscard]] bool Apply(std::span<const TimedEntry> entries, std::span<pb::Command*> commands) {
    while (!entries.empty()) {
      std::size_t count = entries.size();
      if (!checkpoints_.empty()) count = std::min(count, checkpoints_.front().at.index.value() - last().index.value());
      if (!state_.Apply(entries.first(count), observer_.on_applied, commands)) return false;
      entries = entries.subspan(count);
      commands = commands.subspan(count);
      while (!checkpoints_.empty() && checkpoints_.front().at.index == last().index) {
        Compare(checkpoints_.front().state_hash, NameOf(checkpoints_.front()));
        checkpoints_ = checkpoints_.subspan(1);
      }
    }
    return true;
  }

  void Compare(std::uint64_t recorded, std::string name) {
    ++result_.hashes_compared;
    result_.has_last_hash_matched = recorded == state_.machine().state_hash();
    if (!result_.has_last_hash_matched && result_.mismatches.size() < kMismatchesMax) {
      result_.mismatches.push_back(std::move(name));
    }
  }

  const Plan& plan_;
  ScratchState& state_;
  const ReplayObserver& observer_;
  std::span<const FullBackup> checkpoints_;  // that are still ahead
  WallMillis time_;                          // of the previous log object; 0: not known
  Replayed result_;
};

io::Result<void> ReplayLog(const Bucket& bucket, const Plan& plan, ScratchState& state, io::Worker& reader,
                           Replayer& replayer) {
  LogReader logs(bucket, plan.logs, state, reader);
  for (const LogObject& log : plan.logs) {
    ASSIGN_OR_RETURN(const auto parsed, logs.Next());
    ASSIGN_OR_RETURN(const auto goes_on, replayer.Add(log, *parsed));
    if (!goes_on) break;
  }
  return {};
}

}  // namespace

io::Result<Replayed> Replay(const Bucket& bucket, const Plan& plan, ScratchState& state, io::Worker& reader,
                            const ReplayObserver& observer) {
  RETURN_IF_ERROR(ReadFull(bucket, plan.base, &state, reader, observer.on_line));
  if (observer.on_loaded) observer.on_loaded();
  Replayer replayer(plan, state, observer);
  const auto replayed = ReplayLog(bucket, plan, state, reader, replayer);
  if (!state.WriteBack()) return ScratchFailed();
  if (!replayed) return std::unexpected(replayed.error());
  return std::move(replayer).Result();
}

}  // namespace metasrv::archive
