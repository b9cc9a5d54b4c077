#include "restore/replay.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "common/result.h"
#include "restore/parsed_log.h"

namespace metasrv::restore {
namespace {

constexpr std::size_t kMismatchesMax = 20;

// Parses the chunks of a source and prefetches their rows, one chunk ahead of the caller.
class ChunkReader {
 public:
  ChunkReader(Source& source, ScratchState& state, io::Worker& worker)
      : source_(source), state_(state), worker_(worker) {
    ParseAhead();
    PrefetchAhead({});
  }
  ~ChunkReader() { worker_.WaitForJobs(0); }
  ChunkReader(const ChunkReader&) = delete;
  ChunkReader& operator=(const ChunkReader&) = delete;

  // Returns the next chunk, and puts its prefetched rows into the state's cache. The chunk is valid until the next
  // call, and is empty at the end.
  [[nodiscard]] io::Result<ParsedLog*> Next() {
    // On a large state the row reads dominate the replay, so this thread helps the worker with them.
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
      io::Result<Chunk> chunk = source_.Next();
      ahead_ = chunk ? io::Result<ParsedLog>(ParseCommands(*std::move(chunk))) : std::unexpected(chunk.error());
      prefetch_.emplace(ahead_ ? KeysNamedBy(ahead_->commands) : std::vector<std::string_view>());
    });
  }

  // `old_rows` moves into the job, so that the worker thread that allocated the rows also frees them.
  void PrefetchAhead(PrefetchedRows old_rows) {
    view_ = state_.store().NewSnapshot();
    worker_.Add([this, old_rows = std::move(old_rows)]() mutable {
      old_rows = {};
      prefetch_->Read(*view_);
    });
  }

  Source& source_;
  ScratchState& state_;
  io::Worker& worker_;
  ParsedLog current_;
  // The worker thread uses the following members.
  io::Result<ParsedLog> ahead_;
  std::optional<RowPrefetch> prefetch_;
  std::shared_ptr<const sm::Snapshot> view_;
};

class Replayer {
 public:
  Replayer(const archive::Target& until, ScratchState& state, const Observer& observer)
      : until_(until), state_(state), observer_(observer) {}

  io::Result<void> ApplyAll(Source& source, io::Worker& reader) {
    ChunkReader chunks(source, state_, reader);
    while (!until_.index || EndOf(state_.machine().last_applied()) <= *until_.index) {
      ASSIGN_OR_RETURN(ParsedLog* const chunk, chunks.Next());
      ASSIGN_OR_RETURN(const bool has_more, Add(*chunk));
      if (!has_more) break;
    }
    return {};
  }

  Replayed Result() && {
    const sm::Machine& machine = state_.machine();
    result_.index = machine.last_applied().value_or(LogId()).index;
    result_.time = machine.log_time();
    result_.seq = machine.last_seq().value();
    result_.state_hash = machine.state_hash();
    return std::move(result_);
  }

 private:
  // Applies the entries up to the target. Returns false once the target or the end of the source is reached.
  io::Result<bool> Add(ParsedLog& parsed) {
    const std::span<const TimedEntry> all = parsed.content.entries;
    const auto end = std::ranges::find_if(all, [this](const TimedEntry& entry) { return IsBeyondTarget(entry); });
    const std::vector<LogId>& unknown = parsed.unknown_commands;
    if (!unknown.empty() && (end == all.end() || unknown.front().index < end->entry.id.index)) {
      return std::unexpected(io::Error{io::ErrorKind::kIncompatible,
                                       "entry " + ToString(unknown.front()) + parsed.content.location +
                                           " has a command that this version does not know; use the newer release that "
                                           "wrote it, or restore to an earlier index"});
    }
    if (!Apply({all.begin(), end}, parsed.commands, parsed.content.hashes)) return ScratchFailed();
    return !all.empty() && end == all.end();
  }

  [[nodiscard]] bool IsBeyondTarget(const TimedEntry& timed) const {
    return (until_.time && timed.time > *until_.time) || (until_.index && timed.entry.id.index > *until_.index);
  }

  [[nodiscard]] bool Apply(std::span<const TimedEntry> entries, std::span<pb::Command* const> commands,
                           std::span<const RecordedHash> hashes) {
    while (!entries.empty()) {
      const std::uint64_t first = entries.front().entry.id.index.value();
      const std::size_t count =
          hashes.empty() ? entries.size() : std::min(entries.size(), hashes.front().index.value() + 1 - first);
      if (!state_.Apply(entries.first(count), observer_.on_applied, commands)) return false;
      entries = entries.subspan(count);
      commands = commands.subspan(count);
      for (; !hashes.empty() && hashes.front().index.value() < first + count; hashes = hashes.subspan(1)) {
        Compare(hashes.front());
      }
    }
    return true;
  }

  void Compare(const RecordedHash& recorded) {
    ++result_.hashes_compared;
    result_.has_last_hash_matched = recorded.hash == state_.machine().state_hash();
    if (!result_.has_last_hash_matched && result_.mismatches.size() < kMismatchesMax) {
      result_.mismatches.push_back(recorded.object);
    }
  }

  const archive::Target& until_;
  ScratchState& state_;
  const Observer& observer_;
  Replayed result_;
};

}  // namespace

io::Result<Replayed> Replay(Source& source, const archive::Target& until, ScratchState& state, io::Worker& reader,
                            const Observer& observer) {
  RETURN_IF_ERROR(source.LoadBase(state, reader, observer.on_rows));
  if (observer.on_loaded) observer.on_loaded();
  Replayer replayer(until, state, observer);
  const auto replayed = replayer.ApplyAll(source, reader);
  if (!state.WriteBack()) return ScratchFailed();
  if (!replayed) return std::unexpected(replayed.error());
  return std::move(replayer).Result();
}

}  // namespace metasrv::restore
