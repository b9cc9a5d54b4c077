#include "io/real/log/log_recovery.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"
#include "io/real/log/log_salvage.h"

namespace metasrv::io {
namespace {

// The first entry from which on all are readable.
LogIndex ReadableBegin(const StoredLog& log) {
  return log.places.empty() ? log.facts.extent.end : std::max(log.facts.extent.first, log.places.front().first);
}

// An entry with the same id proves that the state contains all earlier ones.
Result<bool> HasEntry(const StoredLog& log, const LogId& id) {
  if (id.index < ReadableBegin(log) || id.index >= log.facts.extent.end) return false;
  ASSIGN_OR_RETURN(const Entry entry, StoredEntries(log, id.index, id.index.Next()).Next());
  return entry.id == id;
}

// Follows all files, the oldest first. Only the last record tells which of them are needed, so a flaw is judged at the
// end.
class Recovery {
 public:
  Recovery(const RecoveryOptions& options, std::optional<LogMark> mark) : options_(options), mark_(mark) {}

  // Without a mark, nothing tells whether a damaged first sector is that of the newest file.
  [[nodiscard]] Result<void> ReadFirstWrite(const SharedSegment& file) {
    const auto first = SegmentReader(file).At(0);
    if (!first && (first.error().kind != ErrorKind::kCorrupt || (!mark_ && !options_.on_loss)))
      return std::unexpected(first.error());
    if (first) file->first_write = first->write;
    if (!first) unreadable_ = first.error();
    return {};
  }

  [[nodiscard]] Result<void> Read(const SharedSegment& file) {
    SegmentReader reader(file);
    std::uint64_t place = 0;
    for (std::uint64_t write = file->first_write; write != 0 && place < file->sectors(); ++write) {
      const auto record = reader.Record(place, write, Payloads::kSkip);
      if (!record && record.error().kind != ErrorKind::kCorrupt) return std::unexpected(record.error());
      if (!record) flaws_.emplace(write, record.error());
      if (!record || !*record) break;
      RETURN_IF_ERROR(Follow(file, place, **record));
      RETURN_IF_ERROR(ScanLooseSectors(reader, place + SectorsFor((*record)->head.bytes), log_.next_sector));
      place = log_.next_sector;
    }
    if (place == 0) log_.free.push_back(file);
    if (place == 0 && file->first_write != 0) file->is_sound = false;  // its first write was never finished
    return ScanLooseSectors(reader, place, file->sectors());
  }

  [[nodiscard]] Result<StoredLog> Finish() {
    RETURN_IF_ERROR(CheckEnd());
    if (auto whole = CheckBegin(); !whole) {
      ASSIGN_OR_RETURN(const bool is_covered, options_.applied ? HasEntry(log_, *options_.applied) : false);
      if (!is_covered) return std::unexpected(whole.error());
      log_.due_purge = options_.applied;
    }
    if (!log_.segments.empty() && !log_.segments.back()->is_sound) log_.next_sector = log_.segments.back()->sectors();
    return std::move(log_);
  }

 private:
  [[nodiscard]] Result<void> CheckEnd() const {
    if (const auto flaw = flaws_.upper_bound(log_.last_write); flaw != flaws_.end())
      return std::unexpected(unreadable_.value_or(flaw->second));
    if (!mark_) return {};
    if (log_.last_write < mark_->write) return Missing("write", log_.last_write + 1);
    const LogSegment& newest = *log_.segments.back();
    const bool is_cut = newest.first_write <= mark_->write && newest.file->size() < mark_->file_bytes;
    if (is_cut && log_.next_sector >= newest.sectors())
      return std::unexpected(newest.Corrupt(log_.next_sector, "is missing"));
    return {};
  }

  [[nodiscard]] Result<void> CheckBegin() const {
    const std::uint64_t oldest = log_.segments.empty() ? 0 : log_.segments.front()->first_write;
    if (oldest != needed_from_) {
      const auto flaw = flaws_.lower_bound(needed_from_);
      return flaw == flaws_.end() || unreadable_ ? Missing("write", needed_from_) : std::unexpected(flaw->second);
    }
    const LogExtent& extent = log_.facts.extent;
    const LogPlace* first = log_.places.empty() ? nullptr : &log_.places.front();
    const bool is_whole = first != nullptr && first->first <= extent.first && first->write >= oldest;
    if (extent.Count() > 0 && !is_whole) return Missing("entry", extent.first.value());
    return {};
  }

  [[nodiscard]] Result<void> Follow(const SharedSegment& file, std::uint64_t place, const LogRecord& record) {
    if (place == 0 && file->first_write <= log_.last_write) return std::unexpected(file->Corrupt(0, "repeats a write"));
    if (place == 0 && file->first_write != log_.last_write + 1) {
      // Each file begins with all but the entries, so the log can begin anew behind a gap.
      log_.free.insert(log_.free.end(), log_.segments.begin(), log_.segments.end());
      StoredLog anew;
      anew.facts.extent = record.changes.front().after;
      anew.free = std::move(log_.free);
      anew.last_write = file->first_write - 1;
      log_ = std::move(anew);
    }
    needed_from_ = record.head.needed_from;
    if (log_.Apply(file, record.head, record.changes)) return {};
    return std::unexpected(file->Corrupt(place, "leaves a gap, or holds other entries than it says"));
  }

  // Looks at sectors that belong to no whole record. A damaged one would be taken for a damaged record once the log
  // ends there. An intact one shows that the write before its own was finished: one write is under way at a time.
  [[nodiscard]] Result<void> ScanLooseSectors(SegmentReader& reader, std::uint64_t begin, std::uint64_t end) {
    LogSegment& file = *reader.segment();
    for (std::uint64_t place = begin; place < end; ++place) {
      const auto sector = reader.At(place);
      if (!sector && sector.error().kind != ErrorKind::kCorrupt) return std::unexpected(sector.error());
      if (!sector) file.is_sound = false;
      if (!sector || sector->write <= log_.last_write + 1) continue;
      const std::uint64_t before = sector->write - 1;
      flaws_.emplace(before,
                     file.Corrupt(place, "is newer than write " + std::to_string(before) + ", which is not there"));
    }
    return {};
  }

  [[nodiscard]] std::unexpected<Error> Missing(const std::string& what, std::uint64_t number) const {
    const std::string text =
        "raft log: the files from " + what + " " + std::to_string(number) + " on are not all there";
    return std::unexpected(unreadable_.value_or(Error{ErrorKind::kCorrupt, text}));
  }

  const RecoveryOptions& options_;
  const std::optional<LogMark> mark_;
  std::optional<Error> unreadable_;  // a file whose writes are not known, and so the likely cause of a gap
  StoredLog log_;
  std::uint64_t needed_from_ = 0;         // as the last record says
  std::map<std::uint64_t, Error> flaws_;  // by write: what is wrong if the log needs it and does not have it
};

}  // namespace

std::expected<StoredLog, Error> RecoverLog(const LogDirectory& directory, const RecoveryOptions& options) {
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
  Result<void> read;
  for (auto file = files.begin(); read && file != files.end(); ++file) read = recovery.Read(*file);
  auto log = read ? recovery.Finish() : std::unexpected(read.error());
  if (log || !options.on_loss) return log;
  options.on_loss(log.error().detail);
  return SalvageLog(files, options);
}

}  // namespace metasrv::io
