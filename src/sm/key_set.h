#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::sm {

// An immutable set of keys and prefixes, such as those that a command may write. A prefix stands for all keys that
// start with it.
class KeySet {
 public:
  struct Item {
    std::string text;
    bool is_prefix = false;
  };
  using Items = std::vector<Item>;

  // `items` may repeat and overlap.
  explicit KeySet(Items items);
  // Creates the union of two sets.
  KeySet(const KeySet& one, const KeySet& other);

  [[nodiscard]] bool Contains(std::string_view key) const;
  [[nodiscard]] bool ContainsAnyUnder(std::string_view prefix) const;
  // Returns the memory that the set occupies.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  void DropCovered();

  Items items_;  // sorted; no item is covered by another
  std::size_t bytes_ = 0;
};

}  // namespace metasrv::sm
