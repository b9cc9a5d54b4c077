#include "sim/checkers/archive/bucket_corrupter.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

namespace metasrv::sim {
namespace {

// Bits are flipped only in this many last bytes of an object, where every change is detected. Some bits of a zstd frame
// header have no effect.
constexpr std::size_t kChecksumBytes = 4;

// Returns the history and the last entry of a log object or a part of a full backup, and nullopt for any other name.
std::optional<std::pair<archive::HistoryId, LogIndex>> HistoryAndLastIndexOf(const std::string& name) {
  if (const auto log = archive::ParseLogName(name)) return std::pair(log->history, log->last.index);
  for (const auto& full : {archive::ParseFullName(name), archive::ParseRequestsName(name)}) {
    if (full) return std::pair(full->history, full->at.index);
  }
  return std::nullopt;
}

}  // namespace

std::string BucketCorrupter::Strike(const std::optional<archive::HistoryId>& history) {
  io::SimBucket::Objects objects = bucket_.objects();
  LogIndex base;
  for (const std::string& name : std::views::keys(objects)) {
    if (const auto full = archive::ParseFullName(name); full && full->history == history) base = full->at.index;
  }
  std::vector<std::string> names;
  for (const std::string& name : std::views::keys(objects)) {
    const auto position = HistoryAndLastIndexOf(name);
    if (position && !corrupt_.contains(name) && (!history || (position->first == *history && position->second >= base)))
      names.push_back(name);
  }
  if (names.empty()) return "";
  const std::string& name = names[random_.Below(names.size())];
  std::string& bytes = objects.at(name).bytes;
  const std::uint64_t kind = random_.Below(4);
  if (kind == 0) objects.erase(name);
  if (kind == 1) hidden_.insert(objects.extract(name));
  if (kind == 2) bytes.resize(random_.Below(bytes.size()));
  if (kind == 3) bytes[bytes.size() - 1 - random_.Below(kChecksumBytes)] ^= 1;
  if (kind >= 2) corrupt_.insert(name);
  bucket_.Load(std::move(objects));
  return name + (kind == 0 ? " is deleted" : kind == 1 ? " is hidden" : " is corrupted");
}

std::string BucketCorrupter::DeleteOldestBackup(bool with_log) {
  io::SimBucket::Objects objects = bucket_.objects();
  std::optional<archive::FullBackup> oldest;
  for (const std::string& name : std::views::keys(objects)) {
    const auto full = archive::ParseFullName(name);
    if (full && (!oldest || full->at.time < oldest->at.time)) oldest = full;
  }
  if (!oldest) return "";
  std::erase_if(objects, [&](const auto& object) {
    const auto log = archive::ParseLogName(object.first);
    return log ? with_log && log->last.time <= oldest->at.time
               : object.first == NameOf(*oldest) || object.first == RequestsNameOf(*oldest);
  });
  bucket_.Load(std::move(objects));
  return "the oldest full backup is deleted: " + NameOf(*oldest);
}

void BucketCorrupter::CorruptUpload(const std::string& name) {
  io::SimBucket::Objects objects = bucket_.objects();
  objects.at(name).bytes.back() ^= 1;
  corrupt_.insert(name);
  bucket_.Load(std::move(objects));
}

void BucketCorrupter::Unhide() {
  io::SimBucket::Objects objects = bucket_.objects();
  objects.merge(std::exchange(hidden_, {}));
  bucket_.Load(std::move(objects));
}

std::string BucketCorrupter::HideUncopiedObjects() {
  io::SimBucket::Objects objects = bucket_.objects();
  if (objects.empty()) return "";
  const bool lacks_large = random_.Below(2) == 0;
  const std::string first =
      std::next(objects.begin(), static_cast<std::ptrdiff_t>(random_.Below(objects.size())))->first;
  for (const std::string& name : std::views::keys(bucket_.objects())) {
    if (lacks_large ? archive::ParseFullName(name).has_value() : name >= first) hidden_.insert(objects.extract(name));
  }
  bucket_.Load(std::move(objects));
  return lacks_large ? "the full backups are hidden" : "all objects from " + first + " on are hidden";
}

io::SimBucket::Objects BucketCorrupter::IntactObjects() const {
  io::SimBucket::Objects objects = bucket_.objects();
  for (const std::string& name : corrupt_) objects.erase(name);
  return objects;
}

std::vector<BucketCorrupter::Range> BucketCorrupter::Restorable(const archive::HistoryId& history,
                                                                const std::string& deleted) const {
  std::set<std::string> names = {deleted};
  for (const std::string& name : std::views::keys(bucket_.objects())) {
    if (name.starts_with(PrefixOf(history))) names.insert(name);
  }
  for (const std::string& name : corrupt_) names.erase(name);
  std::vector<Range> ranges;
  std::vector<archive::LogObject> logs;
  for (const std::string& name : names) {
    const auto full = archive::ParseFullName(name);
    if (full && names.contains(RequestsNameOf(*full))) ranges.push_back({full->at.index, full->at.index});
    if (const auto log = archive::ParseLogName(name)) logs.push_back(*log);
  }
  std::ranges::stable_sort(logs, {}, &archive::LogObject::first);
  for (Range& range : ranges) {
    for (const archive::LogObject& log : logs) {
      if (log.first <= range.to.Next() && log.last.index > range.to)
        range.to = range.log_ends.emplace_back(log.last).index;
    }
  }
  return ranges;
}

std::optional<LogIndex> BucketCorrupter::RestorableEnd(const archive::HistoryId& history) const {
  const std::vector<Range> ranges = Restorable(history);
  return ranges.empty() ? std::nullopt : std::optional(std::ranges::max(ranges, {}, &Range::to).to);
}

}  // namespace metasrv::sim
