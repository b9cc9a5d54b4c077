#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/prng.h"
#include "node/watch.h"

namespace metasrv::node {

struct WatchGroup;

// Which ranges contain a key: an interval tree, balanced as a treap. Finding k of n ranges takes O(log n + k log n)
// expected. Ranges that are equal share a node.
class RangeIndex {
 public:
  using Entry = WatchGroup*;

  // `seed` makes the shape of the tree unknown to those who choose the ranges.
  explicit RangeIndex(std::uint64_t seed) : priorities_(seed) {}

  // Requires: the range is not empty.
  void Add(const KeyRange& range, Entry entry);
  // Requires: the entry was added with this range.
  void Remove(const KeyRange& range, Entry entry);

  // Calls `visit` with every entry whose range contains `key`.
  template <class Visit>
  void ForEach(std::string_view key, Visit visit) const {
    static_cast<void>(AnyOf(key, [&visit](Entry entry) {
      visit(entry);
      return false;
    }));
  }
  // Returns whether `test` holds for an entry whose range contains `key`.
  template <class Test>
  [[nodiscard]] bool AnyOf(std::string_view key, Test test) const {
    return AnyOf(root_.get(), key, test);
  }

 private:
  struct Node {
    KeyRange range;
    std::uint64_t priority = 0;
    std::string max_end;  // of the ranges in this subtree
    std::vector<Entry> entries;
    std::unique_ptr<Node> left;
    std::unique_ptr<Node> right;
  };
  using Link = std::unique_ptr<Node>;

  template <class Test>
  static bool AnyOf(const Node* node, std::string_view key, Test& test) {
    if (node == nullptr || node->max_end <= key) return false;
    if (key < node->range.begin) return AnyOf(node->left.get(), key, test);
    return (key < node->range.end && std::ranges::any_of(node->entries, std::ref(test))) ||
           AnyOf(node->left.get(), key, test) || AnyOf(node->right.get(), key, test);
  }

  [[nodiscard]] Node* Find(const KeyRange& range) const;
  static Link Insert(Link tree, Link fresh);
  static Link Erase(Link tree, const KeyRange& range);
  static Link Merge(Link left, Link right);
  // `left` gets what is smaller than `range`.
  static void Split(Link tree, const KeyRange& range, Link& left, Link& right);
  static void Refresh(Node& node);

  Prng priorities_;
  Link root_;
};

}  // namespace metasrv::node
