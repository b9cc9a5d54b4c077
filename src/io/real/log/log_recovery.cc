#include "io/real/log/log_recovery.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

namespace metasrv::io {
namespace {

// Follows all files, the oldest first. Only the last record tells which of them are needed, so a flaw is judged at the
// end.
class Recovery {
 public:
  [[nodiscard]] Result<void> Read(const SharedSegment& file) {
    SegmentReader reader(file);
    std::uint64_t place = 0;
    for (std::uint64_t write = file->first_write; write != 0 && place < file->sectors(); ++write) {
      const auto record = reader.Record(place, write, Payloads::kSkip);
      if (!record && record.error().kind != ErrorKind::kCorrupt) return std::unexpected(record.error());
      if (!record) flaws_.emplace(write, record.error());
      if (!record || !*record) break;
      RETURN_IF_ERROR(Follow(file, place, **record));
      RETURN_IF_ERROR(Survey(reader, place + SectorsFor((*record)->head.bytes), log_.next_sector));
      place = log_.next_sector;
    }
    if (place == 0) log_.free.push_back(file);
    if (place == 0 && file->first_write != 0) file->is_sound = false;  // its first write was never finished
    return Survey(reader, place, file->sectors());
  }

  [[nodiscard]] std::expected<StoredLog, Error> Finish() && {
    const std::uint64_t oldest = log_.segments.empty() ? 0 : log_.segments.front()->first_write;
    const auto flaw = oldest == needed_from_ ? flaws_.upper_bound(log_.last_write) : flaws_.lower_bound(needed_from_);
    if (flaw != flaws_.end()) return std::unexpected(flaw->second);
    if (oldest != needed_from_) return Missing("write", needed_from_);
    const LogExtent& extent = log_.facts.extent;
    const LogPlace* first = log_.places.empty() ? nullptr : &log_.places.front();
    const bool is_whole = first != nullptr && first->first <= extent.first && first->write >= oldest;
    if (extent.Count() > 0 && !is_whole) return Missing("entry", extent.first.value());
    if (oldest != 0 && !log_.segments.back()->is_sound) log_.next_sector = log_.segments.back()->sectors();
    return std::move(log_);
  }

 private:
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
  [[nodiscard]] Result<void> Survey(SegmentReader& reader, std::uint64_t begin, std::uint64_t end) {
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

  [[nodiscard]] static std::unexpected<Error> Missing(const std::string& what, std::uint64_t number) {
    return std::unexpected(Error{ErrorKind::kCorrupt, "raft log: the files from " + what + " " +
                                                          std::to_string(number) + " on are not all there"});
  }

  StoredLog log_;
  std::uint64_t needed_from_ = 0;         // as the last record says
  std::map<std::uint64_t, Error> flaws_;  // by write: what is wrong if the log needs it and does not have it
};

}  // namespace

std::expected<StoredLog, Error> RecoverLog(const LogDirectory& directory) {
  ASSIGN_OR_RETURN(const auto names, directory.List());
  std::vector<SharedSegment> files;
  for (const std::string& name : names) {
    if (!name.ends_with(kSegmentSuffix)) continue;
    ASSIGN_OR_RETURN(auto file, directory.OpenFile(name));
    files.push_back(std::make_shared<LogSegment>(LogSegment{name, std::move(file)}));
    // Nothing tells whether a damaged one is the first one of the newest file.
    ASSIGN_OR_RETURN(const auto first, SegmentReader(files.back()).At(0));
    files.back()->first_write = first.write;
  }
  std::ranges::stable_sort(files, {}, &LogSegment::first_write);
  Recovery recovery;
  for (const SharedSegment& file : files) RETURN_IF_ERROR(recovery.Read(file));
  return std::move(recovery).Finish();
}

}  // namespace metasrv::io
