#include "stores/log/segment_log.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "common/space_text.h"
#include "io/lifetime.h"
#include "stores/log/free_space.h"
#include "stores/log/log_recovery.h"
#include "stores/log/log_tail.h"
#include "stores/log/recent_latencies.h"

namespace metasrv::stores {
namespace {

using Outcome = std::expected<void, io::Error>;

class StoredCursor final : public io::EntryCursor {
 public:
  StoredCursor(StoredEntries entries, std::function<void(const io::Error&)> on_bad_read)
      : entries_(std::move(entries)), on_bad_read_(std::move(on_bad_read)) {}
  [[nodiscard]] std::optional<Entry> Next() override {
    if (entries_.AtEnd()) return std::nullopt;
    auto entry = entries_.Next();
    if (!entry && on_bad_read_) on_bad_read_(entry.error());
    if (!entry) io::DieOfFailedRead(entry.error());
    return *std::move(entry);
  }

 private:
  StoredEntries entries_;
  const std::function<void(const io::Error&)> on_bad_read_;
};

std::expected<std::vector<Entry>, io::Error> TakeSome(StoredEntries& entries, std::size_t bytes_max) {
  std::vector<Entry> taken;
  for (std::size_t bytes = 0; !entries.AtEnd();) {
    ASSIGN_OR_RETURN(auto entry, entries.Next());
    bytes += entry.ByteSize();
    if (!taken.empty() && bytes > bytes_max) break;
    taken.push_back(std::move(entry));
  }
  return taken;
}

io::LogBatch PurgeOf(const LogId& last) {
  io::LogBatch batch;
  batch.purge_to = last;
  return batch;
}

std::vector<std::string> VolumesOf(const SegmentLogOptions& options) {
  if (options.state_directory.empty()) return {options.directory};
  return {options.directory, options.state_directory};
}

// The LogStore that OpenSegmentLog returns. Its methods run on the event loop, and its file I/O on worker threads.
class SegmentLog final : public io::LogStore {
 public:
  SegmentLog(const SegmentLogOptions& options, const io::StorageEnv& env, std::unique_ptr<LogDirectory> directory,
             StoredLog found)
      : options_(options),
        directory_(std::move(directory)),
        loop_(env.loop),
        clock_(env.clock),
        space_(env, VolumesOf(options)),
        issued_(found.metadata),
        tail_(std::move(found), *directory_, {options.segment_bytes, static_cast<std::uint32_t>(env.seed)},
              env.workers.Start("log-files")),
        writer_(env.workers.Start("raft-log")),
        reader_(env.workers.Start("log-reader")) {}

  ~SegmentLog() override {
    lifetime_.End();
    writer_->WaitForJobs(0);
    if (written_) CompleteWrite(*written_);
    while (TakeGroup()) CompleteWrite(WriteGroup());
    // If marking fails, recovery may mistake corruption of the last write for a torn write, as it can after a crash.
    if (!failure_) static_cast<void>(MarkLastWrite());
  }

  // Completes recovery: writes a pending purge, and marks the last write as durable. The node acts on what recovery has
  // found, so a later recovery must not drop that write as torn.
  [[nodiscard]] Outcome Prepare() {
    if (const auto purge = tail_.log().due_purge; purge && options_.use == LogUse::kWrite) {
      const io::LogBatch batch = PurgeOf(*purge);
      CHECK(issued_.Apply(batch));
      if (options_.barrier != nullptr) options_.barrier->OnIssued();
      group_.push_back({batch, issued_.extent});
      CompleteWrite(WriteGroup());
    }
    return failure_ ? std::unexpected(*failure_) : MarkLastWrite();
  }

  void Write(io::LogBatch batch, Done done) override {
    if (options_.barrier != nullptr) options_.barrier->OnIssued();
    CheckAdmission(batch);
    if (!refusal_) {
      CHECK(issued_.Apply(batch));
      queue_.push_back({std::move(batch), issued_.extent});
    }
    completions_.push_back(std::move(done));
    // All batches that are issued in one turn of the loop become one write.
    if (!group_.empty() || is_posted_) return;
    is_posted_ = true;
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

  [[nodiscard]] std::unique_ptr<io::EntryCursor> Scan(LogIndex begin, LogIndex end) const override {
    CHECK(begin == end || (stored().first <= begin && end <= stored().end));
    return std::make_unique<StoredCursor>(StoredEntries(tail_.log(), begin, end), options_.on_bad_read);
  }

  // Visits the entries on the disk, and then those that are issued but not written yet.
  [[nodiscard]] std::expected<io::LogContents, io::Error> Visit(const Visitor& visit) const override {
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

  [[nodiscard]] io::LogStats Stats() const override {
    const StoredLog& log = tail_.log();
    io::LogStats stats{log.next_sector * kSectorBytes, written_bytes_, issued_.extent.Count()};
    for (std::size_t i = 0; i + 1 < log.segments.size(); ++i) {
      stats.wal_bytes += stats.closed_wal_bytes.emplace_back(log.segments[i]->file->size());
    }
    return stats;
  }

  [[nodiscard]] io::SyncLatency sync_latency() const override { return latencies_.Summary(clock_.Now()); }
  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() const override { return space_.Bytes(); }
  [[nodiscard]] Outcome CheckFiles() const override { return directory_->CheckFiles(); }
  [[nodiscard]] bool HasRoom() override { return promised_space_.emplace(DiskHasSpace()); }

 private:
  [[nodiscard]] const LogExtent& stored() const { return tail_.log().metadata.extent; }
  [[nodiscard]] bool DiskHasSpace() const { return FreeBytes().value_or(UINT64_MAX) >= kFreeBytesMin; }
  [[nodiscard]] io::Error Poisoned() const {
    return {io::ErrorKind::kPoisoned, "the raft log failed before: " + failure_->detail};
  }

  // Sets `refusal_` if the log must not accept `batch`. An append to a full disk is refused before anything has changed
  // (storage.md, K12). The first refusal is final, because later batches would depend on the refused one.
  void CheckAdmission(const io::LogBatch& batch) {
    if (options_.use == LogUse::kRead) refusal_ = io::Error{io::ErrorKind::kIo, "the raft log was opened to be read"};
    if (refusal_ || batch.append.empty() || (promised_space_ ? *promised_space_ : DiskHasSpace())) return;
    refusal_ = io::Error{io::ErrorKind::kNoSpace, "the raft log takes no more entries; " +
                                                      DescribeFullDisk(options_.directory, FreeBytes(), kFreeBytesMin)};
  }

  // Moves queued batches into `group_`, up to the size limit of one write. Returns false if there is nothing to write.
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

  // Starts the next write. If there is none, fails the batches that were refused or that follow an error.
  void WriteNext() {
    BeginNow();
    while (group_.empty() && !completions_.empty()) {
      // The first refused batch gets the refusal itself, which then fails the log for all later batches.
      const io::Error error = failure_ ? Poisoned() : *refusal_;
      if (!failure_) failure_ = error;
      RunNextCompletion(std::unexpected(error));
    }
  }

  // The first write to a file is acknowledged only after the LogMark is updated, so that recovery would detect the loss
  // of that file.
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

  // Even io_submit can block, for example on a frozen file system, so the loop passes every write to a thread.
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

  // Handles the result of a write on the loop: runs its completions, and starts the next write.
  void End(const Outcome& outcome) {
    const std::size_t count = group_.size();
    CompleteWrite(outcome);
    for (std::size_t i = 0; i < count; ++i) RunNextCompletion(outcome);
    WriteNext();
  }

  void CompleteWrite(const Outcome& outcome) {
    if (outcome) tail_.CompleteWrite(group_, FreeBytes());
    if (outcome && options_.barrier != nullptr) options_.barrier->OnDurable(group_.size());
    if (!outcome) failure_ = outcome.error();
    group_.clear();
  }

  void RunNextCompletion(const Outcome& outcome) {
    Done done = std::move(completions_.front());
    completions_.pop_front();
    if (done) done(outcome);
  }

  const SegmentLogOptions options_;
  const std::unique_ptr<LogDirectory> directory_;
  io::EventLoop& loop_;
  const io::Clock& clock_;
  mutable FreeSpace space_;
  io::Lifetime lifetime_;

  LogMetadata issued_;                  // the log's metadata after all issued batches
  std::deque<LogChange> queue_;         // batches that wait for the next write
  std::deque<Done> completions_;        // callbacks of `group_`, then of `queue_`, then of refused batches
  std::optional<bool> promised_space_;  // the last result of HasRoom, which binds later writes
  std::optional<io::Error> refusal_;    // set once a batch was refused
  std::optional<io::Error> failure_;    // the first error; every later write fails
  std::uint64_t written_bytes_ = 0;
  RecentLatencies latencies_;

  LogTail tail_;
  std::vector<LogChange> group_;    // the batches of the write in flight
  bool is_posted_ = false;          // a task that starts the next write is posted to the loop
  std::optional<Outcome> written_;  // the writer thread's result, until the loop handles it

  const std::unique_ptr<io::Worker> writer_;
  const std::unique_ptr<io::Worker> reader_;  // a separate thread, so that reads do not wait behind writes
};

}  // namespace

io::Result<std::unique_ptr<io::LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const io::StorageEnv& env) {
  ASSIGN_OR_RETURN(auto directory, LogDirectory::Open(env.files, options.directory, options.use));
  return OpenSegmentLog(options, env, std::move(directory));
}

io::Result<std::unique_ptr<io::LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const io::StorageEnv& env,
                                                         std::unique_ptr<LogDirectory> directory) {
  ASSIGN_OR_RETURN(auto found, RecoverLog(*directory, options.recovery));
  if (found.due_purge && options.use == LogUse::kRead) CHECK(found.metadata.Apply(PurgeOf(*found.due_purge)));
  const auto free_bytes = FreeDiskBytes(env.files, options.directory);
  for (const SharedSegment& file : found.TakeSurplusFiles(options.segment_bytes, free_bytes)) {
    if (options.use == LogUse::kRead) break;
    RETURN_IF_ERROR(directory->Remove(file->name));
  }
  auto log = std::make_unique<SegmentLog>(options, env, std::move(directory), std::move(found));
  RETURN_IF_ERROR(log->Prepare());
  return log;
}

}  // namespace metasrv::stores
