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
  // `count` and `payload` cover the time since the name got its entry.
  struct Entry {
    std::string name;
    std::uint64_t count = 0;
    Payload payload;
  };

  Payload& Add(std::string_view name, std::uint64_t weight) {
    const std::size_t hash = std::hash<std::string_view>()(name);
    std::size_t place = 0;
    while (place < size_ && (hashes_[place] != hash || entries_[place].name != name)) ++place;
    if (place == size_) place = Admit(name, hash);
    upper_bounds_[place] += weight;
    entries_[place].count += weight;
    return entries_[place].payload;
  }

  void Clear() { size_ = 0; }
  [[nodiscard]] std::span<const Entry> entries() const { return {entries_.data(), size_}; }

 private:
  // In a full table the name replaces the lightest entry, and inherits its upper bound.
  std::size_t Admit(std::string_view name, std::size_t hash) {
    std::size_t place = size_;
    if (size_ < kCapacity) {
      upper_bounds_[size_++] = 0;
    } else {
      place = static_cast<std::size_t>(std::ranges::min_element(upper_bounds_) - upper_bounds_.begin());
    }
    hashes_[place] = hash;
    entries_[place].name = name;
    entries_[place].count = 0;
    entries_[place].payload.Clear();
    return place;
  }

  std::size_t size_ = 0;
  std::array<std::size_t, kCapacity> hashes_{};
  std::array<std::uint64_t, kCapacity> upper_bounds_{};
  std::array<Entry, kCapacity> entries_{};
};

}  // namespace metasrv::server::top
