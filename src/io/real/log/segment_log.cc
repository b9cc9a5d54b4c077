#include "io/real/log/segment_log.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "common/space_text.h"
#include "io/lifetime.h"
#include "io/real/log/free_space.h"
#include "io/real/log/log_recovery.h"
#include "io/real/log/log_tail.h"
#include "io/real/log/recent_latencies.h"

namespace metasrv::io {
namespace {

using Outcome = std::expected<void, Error>;

class StoredCursor final : public EntryCursor {
 public:
  StoredCursor(StoredEntries entries, std::function<void(const Error&)> on_bad_read)
      : entries_(std::move(entries)), on_bad_read_(std::move(on_bad_read)) {}
  [[nodiscard]] std::optional<Entry> Next() override {
    if (entries_.AtEnd()) return std::nullopt;
    auto entry = entries_.Next();
    if (!entry && on_bad_read_) on_bad_read_(entry.error());
    if (!entry) DieOfFailedRead(entry.error());
    return *std::move(entry);
  }

 private:
  StoredEntries entries_;
  const std::function<void(const Error&)> on_bad_read_;
};

std::expected<std::vector<Entry>, Error> TakeSome(StoredEntries& entries, std::size_t bytes_max) {
  std::vector<Entry> taken;
  for (std::size_t bytes = 0; !entries.AtEnd();) {
    ASSIGN_OR_RETURN(auto entry, entries.Next());
    bytes += entry.ByteSize();
    if (!taken.empty() && bytes > bytes_max) break;
    taken.push_back(std::move(entry));
  }
  return taken;
}

LogBatch PurgeOf(const LogId& last) {
  LogBatch batch;
  batch.purge_to = last;
  return batch;
}

std::vector<std::string> VolumesOf(const SegmentLogOptions& options) {
  if (options.state_directory.empty()) return {options.directory};
  return {options.directory, options.state_directory};
}

class SegmentLog final : public LogStore {
 public:
  SegmentLog(const SegmentLogOptions& options, const StorageEnv& env, std::unique_ptr<LogDirectory> directory,
             StoredLog found)
      : options_(options),
        directory_(std::move(directory)),
        loop_(env.loop),
        clock_(env.clock),
        space_(env, VolumesOf(options)),
        issued_(found.facts),
        tail_(std::move(found), *directory_, {options.segment_bytes, static_cast<std::uint32_t>(env.seed)},
              env.workers.Start("log-files")),
        writer_(env.workers.Start("raft-log")),
        reader_(env.workers.Start("log-reader")) {}

  ~SegmentLog() override {
    lifetime_.End();
    writer_->WaitForJobs(0);
    if (written_) Follow(*written_);
    while (TakeGroup()) Follow(WriteGroup());
    // If this fails, the last write can pass for a torn one, as after a crash.
    if (!failure_) static_cast<void>(MarkLastWrite());
  }

  // The node acts on what recovery has found, so that must not pass for a torn write later.
  [[nodiscard]] Outcome Prepare() {
    if (const auto purge = tail_.log().due_purge; purge && options_.use == LogUse::kWrite) {
      const LogBatch batch = PurgeOf(*purge);
      CHECK(issued_.Apply(batch));
      if (options_.barrier != nullptr) options_.barrier->OnIssued();
      group_.push_back({batch, issued_.extent});
      Follow(WriteGroup());
    }
    return failure_ ? std::unexpected(*failure_) : MarkLastWrite();
  }

  void Write(LogBatch batch, Done done) override {
    if (options_.barrier != nullptr) options_.barrier->OnIssued();
    Judge(batch);
    if (!refusal_) {
      CHECK(issued_.Apply(batch));
      queue_.push_back({std::move(batch), issued_.extent});
    }
    dones_.push_back(std::move(done));
    // What is issued in one turn of the loop becomes one write.
    if (!group_.empty() || std::exchange(is_posted_, true)) return;
    loop_.Post(lifetime_.Guard([this] {
      is_posted_ = false;
      WriteNext();
    }));
  }

  void BeginNow() override {
    if (group_.empty() && TakeGroup()) Begin();
  }

  void Read(LogIndex begin, LogIndex end, std::size_t bytes_max, ReadDone done) const override {
    end = begin < stored().first ? begin : std::min(end, stored().end);
    reader_->Add([this, entries = StoredEntries(tail_.log(), begin, end), bytes_max, done = std::move(done)]() mutable {
      loop_.Post(lifetime_.Guard(
          [read = TakeSome(entries, bytes_max), done = std::move(done)]() mutable { done(std::move(read)); }));
    });
  }

  [[nodiscard]] std::unique_ptr<EntryCursor> Scan(LogIndex begin, LogIndex end) const override {
    CHECK(begin == end || (stored().first <= begin && end <= stored().end));
    return std::make_unique<StoredCursor>(StoredEntries(tail_.log(), begin, end), options_.on_bad_read);
  }

  // What is on the disk, and then what is on its way there.
  [[nodiscard]] std::expected<LogContents, Error> Visit(const Visitor& visit) const override {
    if (failure_) return std::unexpected(Poisoned());
    if (!visit) return issued_.rest;
    std::deque<Entry> later;
    for (const LogChange& change : group_) change.ApplyTo(later);
    for (const LogChange& change : queue_) change.ApplyTo(later);
    const LogIndex stored_end = later.empty() ? issued_.extent.end : later.front().id.index;
    for (StoredEntries entries(tail_.log(), issued_.extent.first, stored_end); !entries.AtEnd();) {
      ASSIGN_OR_RETURN(auto entry, entries.Next());
      visit(std::move(entry));
    }
    std::ranges::for_each(later, visit);
    return issued_.rest;
  }

  [[nodiscard]] LogStats Stats() const override {
    const StoredLog& log = tail_.log();
    LogStats stats{log.next_sector * kSectorBytes, written_bytes_, issued_.extent.Count()};
    for (std::size_t i = 0; i + 1 < log.segments.size(); ++i) {
      stats.wal_bytes += stats.closed_wal_bytes.emplace_back(log.segments[i]->file->size());
    }
    return stats;
  }

  [[nodiscard]] SyncLatency sync_latency() const override { return latencies_.Summary(clock_.Now()); }
  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() const override { return space_.Bytes(); }
  [[nodiscard]] Outcome CheckFiles() const override { return directory_->CheckFiles(); }
  [[nodiscard]] bool HasRoom() override { return told_room_.emplace(DiskHasRoom()); }

 private:
  [[nodiscard]] const LogExtent& stored() const { return tail_.log().facts.extent; }
  [[nodiscard]] bool DiskHasRoom() const { return FreeBytes().value_or(UINT64_MAX) >= kFreeBytesMin; }
  [[nodiscard]] Error Poisoned() const {
    return {ErrorKind::kPoisoned, "the raft log failed before: " + failure_->detail};
  }

  // K12: growth is refused before anything was touched. Later batches would stand on what is not there, so the first
  // refusal is the last word of this log.
  void Judge(const LogBatch& batch) {
    if (options_.use == LogUse::kRead) refusal_ = Error{ErrorKind::kIo, "the raft log was opened to be read"};
    if (refusal_ || batch.append.empty() || (told_room_ ? *told_room_ : DiskHasRoom())) return;
    refusal_ = Error{ErrorKind::kNoSpace, "the raft log takes no more entries; " +
                                              DescribeFullDisk(options_.directory, FreeBytes(), kFreeBytesMin)};
  }

  // The next write: what waits, up to a limit. False when there is nothing to write.
  bool TakeGroup() {
    std::size_t group_bytes = 0;
    while (!failure_ && !queue_.empty()) {
      std::size_t bytes = group_bytes;
      for (const Entry& entry : queue_.front().batch.append) bytes += entry.ByteSize();
      if (!group_.empty() && bytes > options_.group_bytes_max) break;
      group_bytes = bytes;
      group_.push_back(std::move(queue_.front()));
      queue_.pop_front();
    }
    written_bytes_ += group_bytes;
    return !group_.empty();
  }

  void WriteNext() {
    BeginNow();
    while (group_.empty() && !dones_.empty()) {
      const Error error = failure_ ? Poisoned() : failure_.emplace(*refusal_);
      Answer(std::unexpected(error));
    }
  }

  // The first write to a file is acknowledged only once the loss of that file would be noticed.
  [[nodiscard]] Outcome WriteGroup() {
    RETURN_IF_ERROR(tail_.Write(group_));
    const std::optional<LogMark> mark = tail_.MarkOfNewFile();
    return mark ? directory_->SetMark(*mark) : Outcome();
  }

  [[nodiscard]] Outcome MarkLastWrite() {
    const StoredLog& log = tail_.log();
    if (options_.use == LogUse::kRead || log.segments.empty()) return {};
    return directory_->SetMark({log.last_write, log.segments.back()->file->size()});
  }

  // Even io_submit can block, on a frozen file system for one, so the loop hands every write to a thread.
  void Begin() {
    if (options_.on_single_append && group_.size() == 1 && group_.front().batch.append.size() == 1) {
      options_.on_single_append();
    }
    writer_->Add([this, began = clock_.Now()] {
      written_ = WriteGroup();
      loop_.Post(lifetime_.Guard([this, latency = clock_.Now() - began] {
        latencies_.Add(clock_.Now(), latency);
        End(*std::exchange(written_, std::nullopt));
      }));
    });
  }

  void End(const Outcome& outcome) {
    const std::size_t count = group_.size();
    Follow(outcome);
    for (std::size_t i = 0; i < count; ++i) Answer(outcome);
    WriteNext();
  }

  void Follow(const Outcome& outcome) {
    if (outcome) tail_.Follow(group_, FreeBytes());
    if (outcome && options_.barrier != nullptr) options_.barrier->OnDurable(group_.size());
    if (!outcome) failure_ = outcome.error();
    group_.clear();
  }

  void Answer(const Outcome& outcome) {
    Done done = std::move(dones_.front());
    dones_.pop_front();
    if (done) done(outcome);
  }

  const SegmentLogOptions options_;
  const std::unique_ptr<LogDirectory> directory_;
  EventLoop& loop_;
  const Clock& clock_;
  mutable FreeSpace space_;
  Lifetime lifetime_;

  LogFacts issued_;                // the log as it is once everything issued has been written
  std::deque<LogChange> queue_;    // what waits for the next write
  std::deque<Done> dones_;         // of group_, of queue_, and of what was refused, in this order
  std::optional<bool> told_room_;  // what HasRoom last answered
  std::optional<Error> refusal_;
  std::optional<Error> failure_;
  std::uint64_t written_bytes_ = 0;
  RecentLatencies latencies_;

  LogTail tail_;
  std::vector<LogChange> group_;    // the write that is under way
  bool is_posted_ = false;          // a task that begins the next write
  std::optional<Outcome> written_;  // by the writer; not reported yet

  const std::unique_ptr<Worker> writer_;
  const std::unique_ptr<Worker> reader_;  // reads do not wait behind writes
};

}  // namespace

Result<std::unique_ptr<LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const StorageEnv& env) {
  ASSIGN_OR_RETURN(auto directory, LogDirectory::Open(env.files, options.directory, options.use));
  return OpenSegmentLog(options, env, std::move(directory));
}

Result<std::unique_ptr<LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const StorageEnv& env,
                                                 std::unique_ptr<LogDirectory> directory) {
  ASSIGN_OR_RETURN(auto found, RecoverLog(*directory, options.recovery));
  if (found.due_purge && options.use == LogUse::kRead) CHECK(found.facts.Apply(PurgeOf(*found.due_purge)));
  const auto free_bytes = FreeDiskBytes(env.files, options.directory);
  for (const SharedSegment& file : found.TakeWaste(options.segment_bytes, free_bytes)) {
    if (options.use == LogUse::kRead) break;
    RETURN_IF_ERROR(directory->Remove(file->name));
  }
  auto log = std::make_unique<SegmentLog>(options, env, std::move(directory), std::move(found));
  RETURN_IF_ERROR(log->Prepare());
  return log;
}

}  // namespace metasrv::io
