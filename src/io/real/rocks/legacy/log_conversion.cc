#include "io/real/rocks/legacy/log_conversion.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "io/real/rocks/legacy/old_log.h"
#include "stores/log/log_metadata.h"
#include "stores/log/log_tail.h"
#include "stores/log/segment_log.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kGroupBytes = std::size_t{4} << 20U;
constexpr std::uint64_t kEntriesPerReport = 100'000;

// Removing RocksDB's file CURRENT commits the conversion. While the file exists, the old log is valid and segment files
// are leftovers. Once it is gone, RocksDB's other files are leftovers.
constexpr std::string_view kRocksDbCurrentFile = "CURRENT";

// Removes the files whose names satisfy `which`. A failed removal is reported, but does not stop the others.
Result<void> RemoveAll(const stores::LogDirectory& directory, auto which) {
  ASSIGN_OR_RETURN(const auto names, directory.List());
  Result<void> result;
  for (const std::string& name : names) {
    if (!which(name)) continue;
    if (auto removed = directory.Remove(name); !removed) result = removed;
  }
  return result;
}

bool IsSegmentFile(std::string_view name) { return name.ends_with(stores::kSegmentSuffix); }

// Returns whether `name` is that of a RocksDB file other than CURRENT and LOCK.
bool IsRocksDbFile(std::string_view name) {
  const std::size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
  const std::string_view rest = name.substr(digits);
  if (digits > 0) return rest == ".log" || rest == ".sst" || rest == ".dbtmp";
  return name == "IDENTITY" || name == "LOG" || name.starts_with("LOG.old.") || name.starts_with("MANIFEST-") ||
         name.starts_with("OPTIONS-");
}

// Writes a new segment log from its first entry on, and blocks for each write.
class LogCopier {
 public:
  LogCopier(stores::LogDirectory& directory, const StorageEnv& env, const ConversionProgress& on_progress)
      : on_progress_(on_progress),
        tail_(stores::StoredLog(), directory,
              {stores::SegmentLogOptions().segment_bytes, static_cast<std::uint32_t>(~env.seed)},
              env.workers.Start("log-files")) {}

  void Add(Entry entry) {
    bytes_ += entry.ByteSize();
    batch_.append.push_back(std::move(entry));
    if (++entries_ % kEntriesPerReport == 0 && on_progress_) on_progress_(entries_);
    if (bytes_ >= kGroupBytes) Write();
  }

  // Writes the remaining entries, and then the metadata in `contents`, such as the hard state.
  Result<void> Finish(const LogContents& contents) {
    Write();
    batch_ = stores::BatchOf(contents);
    Write();
    return result_;
  }

 private:
  void Write() {
    std::vector<stores::LogChange> changes(1);
    changes.front().batch = std::exchange(batch_, {});
    bytes_ = 0;
    CHECK(metadata_.Apply(changes.front().batch));
    changes.front().after = metadata_.extent;
    if (!result_) return;
    result_ = tail_.Write(changes);
    if (result_) tail_.CompleteWrite(changes, std::nullopt);
  }

  const ConversionProgress& on_progress_;
  stores::LogTail tail_;
  LogBatch batch_;
  std::size_t bytes_ = 0;
  std::uint64_t entries_ = 0;
  stores::LogMetadata metadata_;
  Result<void> result_;
};

Result<void> CopyAll(const std::string& path, stores::LogDirectory& directory, const StorageEnv& env,
                     const ConversionProgress& on_progress) {
  RETURN_IF_ERROR(RemoveAll(directory, IsSegmentFile));
  ASSIGN_OR_RETURN(const auto old, OpenOldLog(path));
  LogCopier copy(directory, env, on_progress);
  ASSIGN_OR_RETURN(const auto contents, old->Visit([&copy](Entry entry) { copy.Add(std::move(entry)); }));
  return copy.Finish(contents);
}

}  // namespace

Result<void> ConvertOldLog(const std::string& path, stores::LogDirectory& directory, const StorageEnv& env,
                           const ConversionProgress& on_progress) {
  ASSIGN_OR_RETURN(const auto is_old, IsOldLog(env.files, path));
  if (is_old) {
    RETURN_IF_ERROR(CopyAll(path, directory, env, on_progress));
    RETURN_IF_ERROR(directory.Remove(std::string(kRocksDbCurrentFile)));
  }
  // Every start removes RocksDB's leftovers, because a crash may have interrupted an earlier cleanup. A file that
  // cannot be removed only wastes space.
  static_cast<void>(RemoveAll(directory, IsRocksDbFile));
  return {};
}

}  // namespace metasrv::io
