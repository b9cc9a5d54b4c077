#include "sm/key_order.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace metasrv::sm {
namespace {

constexpr std::size_t kDigitBytes = 7;

struct Item {
  std::uint64_t digit = 0;
  std::size_t position = 0;
};

// Seven bytes, and then how many of them the key has: digits compare as their keys do.
std::uint64_t DigitOf(std::string_view rest) {
  std::uint64_t digit = 0;
  for (std::size_t i = 0; i < kDigitBytes; ++i) {
    digit = digit << 8U | (i < rest.size() ? static_cast<unsigned char>(rest[i]) : 0U);
  }
  return digit << 8U | std::min(rest.size(), kDigitBytes);
}

}  // namespace

// Sorts by the first digit, then each group of equal digits by the next.
std::vector<std::size_t> AscendingOrder(std::span<const std::string_view> keys) {
  std::vector<Item> items(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) items[i].position = i;
  std::vector<std::pair<std::span<Item>, std::size_t>> groups{{items, 0}};
  while (!groups.empty()) {
    const auto [group, offset] = groups.back();
    groups.pop_back();
    for (Item& item : group) item.digit = DigitOf(keys[item.position].substr(offset));
    if (!std::ranges::is_sorted(group, {}, &Item::digit)) std::ranges::stable_sort(group, {}, &Item::digit);
    for (auto first = group.begin(); first != group.end();) {
      const auto end = std::find_if(first, group.end(), [&](const Item& item) { return item.digit != first->digit; });
      const bool goes_on = (first->digit & 0xFFU) == kDigitBytes;
      if (end - first > 1 && goes_on) groups.emplace_back(std::span(first, end), offset + kDigitBytes);
      first = end;
    }
  }
  std::vector<std::size_t> order(items.size());
  std::ranges::transform(items, order.begin(), &Item::position);
  return order;
}

}  // namespace metasrv::sm
