#include "sm/key_order.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace metasrv::sm {
namespace {

constexpr std::size_t kDigitBytes = 7;

struct Item {
  std::uint64_t digit = 0;
  std::size_t position = 0;
};

// Returns one radix digit: the next seven key bytes, followed by the number of those bytes that the key has. Digits
// compare in the same order as their keys.
std::uint64_t DigitOf(std::string_view rest) {
  static_assert(std::endian::native == std::endian::little);
  std::uint64_t bytes = 0;
  if (rest.size() >= sizeof(bytes)) {
    std::memcpy(&bytes, rest.data(), sizeof(bytes));
  } else {
    rest.copy(reinterpret_cast<char*>(&bytes), rest.size());
  }
  return (std::byteswap(bytes) & ~std::uint64_t{0xFF}) | std::min(rest.size(), kDigitBytes);
}

// Returns the length of the common prefix of the keys in `group`. Requires: they share at least `offset` bytes.
std::size_t SharedBytes(std::span<const std::string_view> keys, std::span<const Item> group, std::size_t offset) {
  std::string_view shared = keys[group.front().position].substr(offset);
  for (const Item& item : group.subspan(1)) {
    const std::string_view rest = keys[item.position].substr(offset);
    if (!rest.starts_with(shared)) shared = {shared.begin(), std::ranges::mismatch(shared, rest).in1};
  }
  return offset + shared.size();
}

// Partitions around the middle item's digit first, because often most keys share one digit and only the few others need
// sorting.
void SortByDigit(std::span<Item> group) {
  if (std::ranges::is_sorted(group, {}, &Item::digit)) return;
  const std::uint64_t pivot = group[group.size() / 2].digit;
  const auto rest = std::ranges::stable_partition(group, [pivot](const Item& item) { return item.digit < pivot; });
  const auto above = std::ranges::stable_partition(rest, [pivot](const Item& item) { return item.digit == pivot; });
  std::ranges::stable_sort(group.begin(), rest.begin(), {}, &Item::digit);
  std::ranges::stable_sort(above, {}, &Item::digit);
}

}  // namespace

// Sorts by the first digit in which the keys differ, and then repeats this within each group of equal digits.
std::vector<std::size_t> AscendingOrder(std::span<const std::string_view> keys) {
  std::vector<Item> items(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) items[i].position = i;
  std::vector<std::pair<std::span<Item>, std::size_t>> groups;
  if (!items.empty()) groups.emplace_back(items, 0);
  while (!groups.empty()) {
    const std::span<Item> group = groups.back().first;
    const std::size_t offset = SharedBytes(keys, group, groups.back().second);
    groups.pop_back();
    for (Item& item : group) item.digit = DigitOf(keys[item.position].substr(offset));
    SortByDigit(group);
    for (auto first = group.begin(); first != group.end();) {
      const auto end = std::find_if(first, group.end(), [&](const Item& item) { return item.digit != first->digit; });
      const bool has_more_bytes = (first->digit & 0xFFU) == kDigitBytes;
      if (end - first > 1 && has_more_bytes) groups.emplace_back(std::span(first, end), offset + kDigitBytes);
      first = end;
    }
  }
  std::vector<std::size_t> order(items.size());
  std::ranges::transform(items, order.begin(), &Item::position);
  return order;
}

}  // namespace metasrv::sm
