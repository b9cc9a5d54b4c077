#include "sm/key_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sm/key_order.h"

namespace metasrv::sm {
namespace {

bool Covers(const KeySet::Item& item, std::string_view key) {
  return item.is_prefix ? key.starts_with(item.text) : key == item.text;
}

}  // namespace

KeySet::KeySet(Items items) {
  std::vector<std::string_view> texts(items.size());
  std::ranges::transform(items, texts.begin(), &Item::text);
  items_.reserve(items.size());
  for (const std::size_t position : AscendingOrder(texts)) items_.push_back(std::move(items[position]));
  DropCovered();
}

KeySet::KeySet(const KeySet& one, const KeySet& other) {
  std::ranges::merge(one.items_, other.items_, std::back_inserter(items_), {}, &Item::text, &Item::text);
  DropCovered();
}

void KeySet::DropCovered() {
  Items kept;
  kept.reserve(items_.size());
  for (Item& item : items_) {
    if (!kept.empty() && Covers(kept.back(), item.text)) {
      kept.back().is_prefix |= item.is_prefix;
      continue;
    }
    bytes_ += sizeof(Item) + item.text.size();
    kept.push_back(std::move(item));
  }
  items_ = std::move(kept);
}

bool KeySet::Contains(std::string_view key) const {
  const auto after = std::ranges::upper_bound(items_, key, {}, &Item::text);
  return after != items_.begin() && Covers(*std::prev(after), key);
}

bool KeySet::ContainsAnyUnder(std::string_view prefix) const {
  const auto first = std::ranges::lower_bound(items_, prefix, {}, &Item::text);
  return (first != items_.end() && first->text.starts_with(prefix)) || Contains(prefix);
}

}  // namespace metasrv::sm
