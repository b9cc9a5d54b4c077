#pragma once

#include <cstddef>

namespace metasrv::node {

// Counts the bytes of pending writes against a limit. Writes above half the limit are admitted one at a time and
// outside it, so that small writes do not starve a large one, and a large one does not displace them.
class PendingBytes {
 public:
  explicit PendingBytes(std::size_t limit) : limit_(limit) {}

  [[nodiscard]] bool Admits(std::size_t bytes) const { return IsLarge(bytes) ? large_ == 0 : small_ + bytes <= limit_; }
  void Add(std::size_t bytes) { (IsLarge(bytes) ? large_ : small_) += bytes; }
  void Remove(std::size_t bytes) { (IsLarge(bytes) ? large_ : small_) -= bytes; }

 private:
  [[nodiscard]] bool IsLarge(std::size_t bytes) const { return bytes > limit_ / 2; }

  const std::size_t limit_;
  std::size_t small_ = 0;
  std::size_t large_ = 0;
};

}  // namespace metasrv::node
