#include "stores/log/log_recovery.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"
#include "stores/log/log_salvage.h"

namespace metasrv::stores {
namespace {

// Returns the first index from which all entries are readable.
LogIndex ReadableBegin(const StoredLog& log) {
  return log.locations.empty() ? log.metadata.extent.end
                               : std::max(log.metadata.extent.first, log.locations.front().first);
}

// Returns whether the log has a readable entry with `id`. If `id` is the last applied entry, the Log Matching property
// then guarantees that the state includes all earlier entries of this log.
io::Result<bool> HasEntry(const StoredLog& log, const LogId& id) {
  if (id.index < ReadableBegin(log) || id.index >= log.metadata.extent.end) return false;
  ASSIGN_OR_RETURN(const Entry entry, StoredEntries(log, id.index, id.index.Next()).Next());
  return entry.id == id;
}

// Replays all log files, the oldest first. Only the last record says which files are still needed, so defects are
// collected on the way and evaluated in Finish.
class Recovery {
 public:
  Recovery(const RecoveryOptions& options, std::optional<LogMark> mark) : options_(options), mark_(mark) {}

  // Reads which write begins `file`. Without a LogMark a corrupt first sector is an error, because the file might be
  // the newest one.
  [[nodiscard]] io::Result<void> ReadFirstWrite(const SharedSegment& file) {
    const auto first = SegmentReader(file).At(0);
    if (!first && (first.error().kind != io::ErrorKind::kCorrupt || (!mark_ && !options_.on_loss)))
      return std::unexpected(first.error());
    if (first) file->first_write = first->write;
    if (!first) unreadable_ = first.error();
    return {};
  }

  [[nodiscard]] io::Result<void> Read(const SharedSegment& file) {
    SegmentReader reader(file);
    std::uint64_t sector_index = 0;
    for (std::uint64_t write = file->first_write; write != 0 && sector_index < file->sectors(); ++write) {
      const auto record = reader.Record(sector_index, write, Payloads::kSkip);
      if (!record && record.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(record.error());
      if (!record) defects_.emplace(write, record.error());
      if (!record || !*record) break;
      RETURN_IF_ERROR(ApplyRecord(file, sector_index, **record));
      RETURN_IF_ERROR(ScanLooseSectors(reader, sector_index + SectorsFor((*record)->head.bytes), log_.next_sector));
      sector_index = log_.next_sector;
    }
    if (sector_index == 0) log_.free.push_back(file);
    if (sector_index == 0 && file->first_write != 0) file->is_writable = false;  // its first write is torn
    return ScanLooseSectors(reader, sector_index, file->sectors());
  }

  [[nodiscard]] io::Result<StoredLog> Finish() {
    RETURN_IF_ERROR(CheckEnd());
    if (auto whole = CheckBegin(); !whole) {
      ASSIGN_OR_RETURN(const bool is_covered, options_.applied ? HasEntry(log_, *options_.applied) : false);
      if (!is_covered) return std::unexpected(whole.error());
      log_.due_purge = options_.applied;
    }
    if (!log_.segments.empty() && !log_.segments.back()->is_writable)
      log_.next_sector = log_.segments.back()->sectors();
    return std::move(log_);
  }

 private:
  // Fails if the newest writes are lost or corrupt.
  [[nodiscard]] io::Result<void> CheckEnd() const {
    if (const auto defect = defects_.upper_bound(log_.last_write); defect != defects_.end())
      return std::unexpected(unreadable_.value_or(defect->second));
    if (!mark_) return {};
    if (log_.last_write < mark_->write) return Missing("write", log_.last_write + 1);
    const LogSegment& newest = *log_.segments.back();
    const bool is_cut = newest.first_write <= mark_->write && newest.file->size() < mark_->file_bytes;
    if (is_cut && log_.next_sector >= newest.sectors())
      return std::unexpected(newest.Corrupt(log_.next_sector, "is missing"));
    return {};
  }

  // Fails if the oldest writes that are still needed are lost or corrupt.
  [[nodiscard]] io::Result<void> CheckBegin() const {
    const std::uint64_t oldest = log_.segments.empty() ? 0 : log_.segments.front()->first_write;
    if (oldest != needed_from_) {
      const auto defect = defects_.lower_bound(needed_from_);
      return defect == defects_.end() || unreadable_ ? Missing("write", needed_from_) : std::unexpected(defect->second);
    }
    const LogExtent& extent = log_.metadata.extent;
    const RecordLocation* first = log_.locations.empty() ? nullptr : &log_.locations.front();
    const bool is_whole = first != nullptr && first->first <= extent.first && first->write >= oldest;
    if (extent.Count() > 0 && !is_whole) return Missing("entry", extent.first.value());
    return {};
  }

  [[nodiscard]] io::Result<void> ApplyRecord(const SharedSegment& file, std::uint64_t sector_index,
                                             const LogRecord& record) {
    if (sector_index == 0 && file->first_write <= log_.last_write)
      return std::unexpected(file->Corrupt(0, "repeats a write"));
    if (sector_index == 0 && file->first_write != log_.last_write + 1) {
      // Each file begins with a copy of the log's metadata, so recovery can restart after a gap.
      log_.free.insert(log_.free.end(), log_.segments.begin(), log_.segments.end());
      StoredLog anew;
      anew.metadata.extent = record.changes.front().after;
      anew.free = std::move(log_.free);
      anew.last_write = file->first_write - 1;
      log_ = std::move(anew);
    }
    needed_from_ = record.head.needed_from;
    if (log_.Apply(file, record.head, record.changes)) return {};
    return std::unexpected(file->Corrupt(sector_index, "leaves a gap, or holds other entries than it says"));
  }

  // Checks sectors that belong to no complete record. A corrupt sector makes the file unwritable, because it would look
  // like a corrupt record once the log ends there. An intact sector proves that the write before its own was completed,
  // because only one write is in flight at a time.
  [[nodiscard]] io::Result<void> ScanLooseSectors(SegmentReader& reader, std::uint64_t begin, std::uint64_t end) {
    LogSegment& file = *reader.segment();
    for (std::uint64_t sector_index = begin; sector_index < end; ++sector_index) {
      const auto sector = reader.At(sector_index);
      if (!sector && sector.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(sector.error());
      if (!sector) file.is_writable = false;
      if (!sector || sector->write <= log_.last_write + 1) continue;
      const std::uint64_t before = sector->write - 1;
      defects_.emplace(
          before, file.Corrupt(sector_index, "is newer than write " + std::to_string(before) + ", which is not there"));
    }
    return {};
  }

  [[nodiscard]] std::unexpected<io::Error> Missing(const std::string& what, std::uint64_t number) const {
    const std::string text =
        "raft log: the files from " + what + " " + std::to_string(number) + " on are not all there";
    return std::unexpected(unreadable_.value_or(io::Error{io::ErrorKind::kCorrupt, text}));
  }

  const RecoveryOptions& options_;
  const std::optional<LogMark> mark_;
  // The error of a file with a corrupt first sector. Its writes are unknown, so it is the likely cause of a gap.
  std::optional<io::Error> unreadable_;
  StoredLog log_;
  std::uint64_t needed_from_ = 0;  // the oldest needed write, according to the last record
  // For each write number, the error to report if the log needs that write and lacks it.
  std::map<std::uint64_t, io::Error> defects_;
};

}  // namespace

std::expected<StoredLog, io::Error> RecoverLog(const LogDirectory& directory, const RecoveryOptions& options) {
  ASSIGN_OR_RETURN(const auto names, directory.List());
  std::optional<LogMark> mark;
  for (const std::string& name : names) mark = std::max(mark, ParseLogMark(name));
  Recovery recovery(options, mark && mark->write > 0 ? mark : std::nullopt);
  std::vector<SharedSegment> files;
  for (const std::string& name : names) {
    if (!name.ends_with(kSegmentSuffix)) continue;
    ASSIGN_OR_RETURN(auto file, directory.OpenFile(name));
    files.push_back(std::make_shared<LogSegment>(LogSegment{name, std::move(file)}));
    RETURN_IF_ERROR(recovery.ReadFirstWrite(files.back()));
  }
  std::ranges::stable_sort(files, {}, &LogSegment::first_write);
  io::Result<void> read;
  for (auto file = files.begin(); read && file != files.end(); ++file) read = recovery.Read(*file);
  auto log = read ? recovery.Finish() : std::unexpected(read.error());
  if (log || !options.on_loss) return log;
  options.on_loss(log.error().detail);
  return SalvageLog(files, options);
}

}  // namespace metasrv::stores
