#include "sim/archive/bucket_damage.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

namespace metasrv::sim {
namespace {

// Every bit of these last bytes counts; some in the header of a zstd frame do not.
constexpr std::size_t kChecksumBytes = 4;

// The history and last entry of an object with content.
std::optional<std::pair<archive::HistoryId, LogIndex>> PlaceOf(const std::string& name) {
  if (const auto log = archive::ParseLogName(name)) return std::pair(log->history, log->last.index);
  for (const auto& full : {archive::ParseFullName(name), archive::ParseRequestsName(name)}) {
    if (full) return std::pair(full->history, full->at.index);
  }
  return std::nullopt;
}

}  // namespace

std::string BucketDamage::Strike(const std::optional<archive::HistoryId>& history) {
  io::SimBucket::Objects objects = bucket_.objects();
  LogIndex base;
  for (const std::string& name : std::views::keys(objects)) {
    if (const auto full = archive::ParseFullName(name); full && full->history == history) base = full->at.index;
  }
  std::vector<std::string> names;
  for (const std::string& name : std::views::keys(objects)) {
    const auto place = PlaceOf(name);
    if (place && !corrupt_.contains(name) && (!history || (place->first == *history && place->second >= base)))
      names.push_back(name);
  }
  if (names.empty()) return "";
  has_struck_ = true;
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

void BucketDamage::Spoil(const std::string& name) {
  io::SimBucket::Objects objects = bucket_.objects();
  objects.at(name).bytes.back() ^= 1;
  corrupt_.insert(name);
  bucket_.Load(std::move(objects));
}

void BucketDamage::Unhide() {
  io::SimBucket::Objects objects = bucket_.objects();
  objects.merge(std::exchange(hidden_, {}));
  bucket_.Load(std::move(objects));
}

io::SimBucket::Objects BucketDamage::SoundObjects() const {
  io::SimBucket::Objects objects = bucket_.objects();
  for (const std::string& name : corrupt_) objects.erase(name);
  return objects;
}

std::optional<LogIndex> BucketDamage::RestorableEnd(const archive::HistoryId& history) const {
  const io::SimBucket::Objects objects = SoundObjects();
  std::optional<LogIndex> end;
  std::vector<archive::LogObject> logs;
  for (const std::string& name : std::views::keys(objects)) {
    const auto full = archive::ParseFullName(name);
    if (full && full->history == history && objects.contains(RequestsNameOf(*full)))
      end = std::max(end.value_or(LogIndex()), full->at.index);
    if (const auto log = archive::ParseLogName(name); log && log->history == history) logs.push_back(*log);
  }
  std::ranges::sort(logs, {}, &archive::LogObject::first);
  for (const archive::LogObject& log : logs) {
    if (end && log.first <= end->Next()) end = std::max(*end, log.last.index);
  }
  return end;
}

}  // namespace metasrv::sim
