#include "io/sim/disk/sim_inode.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace metasrv::io {
namespace {

constexpr std::uint32_t kHalfPpm = 500'000;

// How much of the unsynced data reaches the disk.
enum class Survival : std::uint8_t { kNothing, kEverything, kSome };

Survival DrawSurvival(Prng& prng) { return static_cast<Survival>(std::min<std::uint64_t>(prng.Below(4), 2)); }

bool Survives(Survival survival, Prng& prng) {
  return survival == Survival::kSome ? prng.Chance(kHalfPpm) : survival == Survival::kEverything;
}

bool IsZeros(std::string_view bytes) {
  return bytes.front() == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
}

void ApplyChange(const SimInode::Change& change, SimInode::Entries& entries) {
  if (const auto old = entries.find(change.from); old != entries.end() && old->second == change.inode)
    entries.erase(old);
  if (change.to.empty()) return;
  // An earlier rename of the inode may have been lost, so remove any other name: an inode never has two.
  if (!change.from.empty()) std::erase_if(entries, [&](const auto& entry) { return entry.second == change.inode; });
  entries[change.to] = change.inode;
}

}  // namespace

const SimFileData::SharedPage& SimFileData::Content::At(std::uint64_t page) const {
  static const SharedPage kZeros;
  return page < pages.size() ? pages[page] : kZeros;
}

void SimFileData::Content::Set(std::uint64_t page, SharedPage bytes) {
  if (page >= pages.size() && bytes == nullptr) return;
  if (page >= pages.size()) pages.resize(page + 1);
  pages[page] = std::move(bytes);
}

std::size_t SimFileData::Read(std::uint64_t at, std::span<char> to) const {
  const std::size_t count = at < size() ? std::min<std::uint64_t>(to.size(), size() - at) : 0;
  for (std::size_t done = 0; done < count;) {
    const std::size_t offset = (at + done) % kPageBytes;
    const std::size_t part = std::min(count - done, kPageBytes - offset);
    const SharedPage& page = cached_.At((at + done) / kPageBytes);
    if (page) {
      std::memcpy(&to[done], page->data() + offset, part);
    } else {
      std::memset(&to[done], 0, part);
    }
    done += part;
  }
  return count;
}

void SimFileData::Write(std::uint64_t at, std::string_view bytes) {
  if (!bytes.empty()) Extend(at + bytes.size());
  while (!bytes.empty()) {
    const std::uint64_t number = at / kPageBytes;
    const std::string_view part = bytes.substr(0, kPageBytes - at % kPageBytes);
    const SharedPage& old = cached_.At(number);
    if (old != nullptr || !IsZeros(part)) {
      auto page = std::make_shared_for_overwrite<Page>();
      if (part.size() < kPageBytes) *page = old ? *old : Page{};
      part.copy(page->data() + at % kPageBytes, part.size());
      cached_.Set(number, std::move(page));
    }
    if (cached_.At(number) != durable_.At(number)) MarkDirty(number);
    at += part.size();
    bytes.remove_prefix(part.size());
  }
}

void SimFileData::Extend(std::uint64_t size) { cached_.size = std::max(cached_.size, size); }

void SimFileData::Truncate() {
  cached_ = {};
  for (std::uint64_t page = 0; page < durable_.pages.size(); ++page) MarkDirty(page);
}

void SimFileData::MarkDirty(std::uint64_t page) {
  const auto position = std::ranges::lower_bound(dirty_, page);
  if (position == dirty_.end() || *position != page) dirty_.insert(position, page);
}

void SimFileData::SyncRange(std::uint64_t begin, std::uint64_t end) {
  std::erase_if(dirty_, [&](std::uint64_t page) {
    const bool overlaps = page * kPageBytes < end && begin < (page + 1) * kPageBytes;
    if (overlaps) durable_.Set(page, cached_.At(page));
    return overlaps;
  });
  durable_.size = end >= cached_.size ? cached_.size : std::max(durable_.size, end);
}

SimFileData::SharedPage SimFileData::TornPage(const SharedPage& old_page, const SharedPage& new_page, Prng& prng) {
  Page torn = old_page ? *old_page : Page{};
  const Page written = new_page ? *new_page : Page{};
  for (std::size_t at = 0; at < kPageBytes; at += kSectorBytes) {
    if (prng.Chance(kHalfPpm)) std::memcpy(&torn[at], &written[at], kSectorBytes);
  }
  return std::make_shared<const Page>(torn);
}

void SimFileData::FailSync(Prng& prng) {
  if (dirty_.empty() && durable_.size == cached_.size) return;
  const Survival survival = DrawSurvival(prng);
  for (const std::uint64_t page : std::exchange(dirty_, {})) {
    if (survival == Survival::kEverything) durable_.Set(page, cached_.At(page));
    if (survival == Survival::kSome) durable_.Set(page, TornPage(durable_.At(page), cached_.At(page), prng));
  }
  if (Survives(survival, prng)) durable_.size = cached_.size;
}

void SimFileData::DropCache() {
  for (std::uint64_t page = 0; page < std::max(cached_.pages.size(), durable_.pages.size()); ++page) {
    if (!std::ranges::binary_search(dirty_, page)) cached_.Set(page, durable_.At(page));
  }
}

void SimFileData::CutPower(Prng& prng) {
  FailSync(prng);
  // Bytes past the durable size must not reappear when the file grows again.
  durable_.pages.resize(std::min<std::uint64_t>(durable_.pages.size(), (durable_.size + kPageBytes - 1) / kPageBytes));
  if (const SharedPage& last = durable_.At(durable_.size / kPageBytes)) {
    Page page{};
    std::memcpy(page.data(), last->data(), durable_.size % kPageBytes);
    durable_.Set(durable_.size / kPageBytes, std::make_shared<const Page>(page));
  }
  cached_ = durable_;
}

SimFileData SimFileData::UnsyncedCopy() const {
  SimFileData copy;
  copy.cached_ = cached_;
  for (std::uint64_t page = 0; page < cached_.pages.size(); ++page) copy.dirty_.push_back(page);
  return copy;
}

void SimInode::ChangeEntries(Change change) {
  ApplyChange(change, entries);
  unsynced.push_back(std::move(change));
}

void SimInode::SyncEntries() {
  for (const Change& change : std::exchange(unsynced, {})) ApplyChange(change, durable_entries);
}

void SimInode::CutPower(Prng& prng) {
  data.CutPower(prng);
  if (!unsynced.empty()) {
    const Survival survival = DrawSurvival(prng);
    std::erase_if(unsynced, [&](const Change&) { return !Survives(survival, prng); });
    SyncEntries();
    entries = durable_entries;
  }
  for (const auto& [name, inode] : entries) inode->CutPower(prng);
}

std::shared_ptr<SimInode> SimInode::Copy(bool is_synced) const {
  auto copy = std::make_shared<SimInode>();
  copy->kind = kind;
  copy->is_mount_point = is_mount_point;
  copy->target = target;
  copy->data = data.UnsyncedCopy();
  for (const auto& [name, inode] : entries) copy->ChangeEntries({.to = name, .inode = inode->Copy(is_synced)});
  if (is_synced) {
    copy->data.Sync();
    copy->SyncEntries();
  }
  return copy;
}

}  // namespace metasrv::io
