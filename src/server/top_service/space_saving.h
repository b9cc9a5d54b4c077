#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace metasrv::server::top {

struct NoPayload {
  void Clear() {}
};

// Finds the heaviest names of a stream in fixed memory: Space-Saving (Metwally, Agrawal and El Abbadi, 2005).
// With W as the weight of the whole stream, every name heavier than W / kCapacity has an entry, and an entry's count
// is at most W / kCapacity below the name's weight, and never above it.
//
// Entries keep their memory when they are replaced or cleared. A search scans one byte of each name's hash, which
// memchr does for many entries at once.
template <std::size_t kCapacity, class Payload = NoPayload>
class SpaceSaving {
 public:
  // `count` and `payload` cover only the time since the name entered the table.
  struct Entry {
    std::string name;
    std::uint64_t count = 0;
    Payload payload;
  };

  Payload& Add(std::string_view name, std::uint64_t weight) {
    const auto tag = static_cast<char>(std::hash<std::string_view>()(name));
    const std::string_view tags(tags_.data(), size_);
    std::size_t index = tags.find(tag);
    while (index != tags.npos && entries_[index].name != name) index = tags.find(tag, index + 1);
    if (index == tags.npos) index = Admit(name, tag);
    upper_bounds_[index] += weight;
    entries_[index].count += weight;
    return entries_[index].payload;
  }

  void Clear() { size_ = lowest_bound_ = candidate_ = 0; }
  [[nodiscard]] std::span<const Entry> entries() const { return {entries_.data(), size_}; }

 private:
  // Creates an entry for `name`, and returns its index. In a full table, the name replaces the entry with the lowest
  // upper bound, and inherits that bound.
  std::size_t Admit(std::string_view name, char tag) {
    std::size_t index = size_;
    if (size_ < kCapacity) {
      upper_bounds_[size_++] = 0;
    } else {
      index = FindLowest();
    }
    tags_[index] = tag;
    entries_[index].name = name;
    entries_[index].count = 0;
    entries_[index].payload.Clear();
    return index;
  }

  // Returns the first entry with the lowest upper bound. Bounds only rise, so the search resumes where it has stopped.
  std::size_t FindLowest() {
    while (upper_bounds_[candidate_] != lowest_bound_) {
      if (++candidate_ < kCapacity) continue;
      candidate_ = 0;
      lowest_bound_ = std::ranges::min(upper_bounds_);
    }
    return candidate_;
  }

  std::size_t size_ = 0;
  std::uint64_t lowest_bound_ = 0;  // No upper bound is lower, and those before `candidate_` are higher.
  std::size_t candidate_ = 0;
  std::array<char, kCapacity> tags_{};
  std::array<std::uint64_t, kCapacity> upper_bounds_{};
  std::array<Entry, kCapacity> entries_{};
};

}  // namespace metasrv::server::top
