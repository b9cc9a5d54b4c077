#include "io/real/log_conversion.h"

#include <algorithm>
#include <random>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "io/real/log_facts.h"
#include "io/real/log_tail.h"
#include "io/real/old_log.h"
#include "io/real/segment_log.h"

namespace metasrv::io {
namespace {

using Result = std::expected<void, Error>;

constexpr std::size_t kGroupBytes = std::size_t{4} << 20U;
constexpr std::uint64_t kEntriesPerReport = 100'000;

// RocksDB's file CURRENT makes a directory its own. While it is there the log is the old one, and new files are worth
// nothing; without it the others of RocksDB are worth nothing.
constexpr std::string_view kOldMark = "CURRENT";

// A file that can not go does not keep the others.
Result RemoveAll(LogDisk& disk, auto which) {
  const auto names = disk.List();
  if (!names) return std::unexpected(names.error());
  Result result;
  for (const std::string& name : *names) {
    if (!which(name)) continue;
    if (auto removed = disk.Remove(name); !removed) result = removed;
  }
  return result;
}

bool IsNew(std::string_view name) { return name.ends_with(kSegmentSuffix); }

// Whether RocksDB gives such a name to a file, other than CURRENT and the lock.
bool IsOld(std::string_view name) {
  const std::size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
  const std::string_view rest = name.substr(digits);
  if (digits > 0) return rest == ".log" || rest == ".sst" || rest == ".dbtmp";
  return name == "IDENTITY" || name == "LOG" || name.starts_with("LOG.old.") || name.starts_with("MANIFEST-") ||
         name.starts_with("OPTIONS-");
}

// Writes a log from its begin, waiting for each write.
class Copy {
 public:
  Copy(LogDisk& disk, const std::function<void(std::uint64_t)>& on_progress)
      : on_progress_(on_progress),
        tail_(StoredLog(), disk, SegmentLogOptions().segment_bytes, std::random_device()(), [](Task task) { task(); }) {
  }

  void Add(Entry entry) {
    bytes_ += entry.ByteSize();
    batch_.append.push_back(std::move(entry));
    if (++entries_ % kEntriesPerReport == 0 && on_progress_) on_progress_(entries_);
    if (bytes_ >= kGroupBytes) Write();
  }

  // What the log holds besides its entries.
  Result Finish(const LogContents& contents) {
    Write();
    batch_ = BatchOf(contents);
    Write();
    return result_;
  }

 private:
  void Write() {
    std::vector<LogChange> changes(1);
    changes.front().batch = std::exchange(batch_, {});
    bytes_ = 0;
    CHECK(facts_.Apply(changes.front().batch));
    changes.front().after = facts_.extent;
    if (!result_) return;
    tail_.Lay(changes);
    result_ = tail_.Write();
    if (result_) tail_.Follow(changes);
  }

  const std::function<void(std::uint64_t)>& on_progress_;
  LogTail tail_;
  LogBatch batch_;
  std::size_t bytes_ = 0;
  std::uint64_t entries_ = 0;
  LogFacts facts_;
  Result result_;
};

Result CopyAll(const std::string& directory, LogDisk& disk, const std::function<void(std::uint64_t)>& on_progress) {
  if (auto removed = RemoveAll(disk, IsNew); !removed) return removed;
  auto old = OpenOldLog(directory);
  if (!old) return std::unexpected(old.error());
  Copy copy(disk, on_progress);
  const auto contents = (*old)->Visit([&copy](Entry entry) { copy.Add(std::move(entry)); });
  if (!contents) return std::unexpected(contents.error());
  if (auto finished = copy.Finish(*contents); !finished) return finished;
  old->reset();
  return disk.Remove(std::string(kOldMark));
}

}  // namespace

std::expected<void, Error> ConvertOldLog(const std::string& directory, LogDisk& disk,
                                         const std::function<void(std::uint64_t entries)>& on_progress) {
  if (IsOldLog(directory)) {
    if (auto copied = CopyAll(directory, disk, on_progress); !copied) return copied;
  }
  // Every start looks for it, as a crash may have come before. What can not go takes up room and does no harm.
  static_cast<void>(RemoveAll(disk, IsOld));
  return {};
}

}  // namespace metasrv::io
