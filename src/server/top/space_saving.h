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
// Entries keep their memory when they are replaced or cleared. A search scans two small arrays, which is fast enough
// for a sampled stream.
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
    const std::size_t hash = std::hash<std::string_view>()(name);
    std::size_t index = 0;
    while (index < size_ && (hashes_[index] != hash || entries_[index].name != name)) ++index;
    if (index == size_) index = Admit(name, hash);
    upper_bounds_[index] += weight;
    entries_[index].count += weight;
    return entries_[index].payload;
  }

  void Clear() { size_ = 0; }
  [[nodiscard]] std::span<const Entry> entries() const { return {entries_.data(), size_}; }

 private:
  // Creates an entry for `name`, and returns its index. In a full table, the name replaces the entry with the lowest
  // upper bound, and inherits that bound.
  std::size_t Admit(std::string_view name, std::size_t hash) {
    std::size_t index = size_;
    if (size_ < kCapacity) {
      upper_bounds_[size_++] = 0;
    } else {
      index = static_cast<std::size_t>(std::ranges::min_element(upper_bounds_) - upper_bounds_.begin());
    }
    hashes_[index] = hash;
    entries_[index].name = name;
    entries_[index].count = 0;
    entries_[index].payload.Clear();
    return index;
  }

  std::size_t size_ = 0;
  std::array<std::size_t, kCapacity> hashes_{};
  std::array<std::uint64_t, kCapacity> upper_bounds_{};
  std::array<Entry, kCapacity> entries_{};
};

}  // namespace metasrv::server::top
