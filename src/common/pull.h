#pragma once

#include <generator>
#include <optional>
#include <utility>

namespace metasrv {

// Takes the items of a generator one call at a time, for a consumer that cannot be a loop over it.
template <class Item>
class Pull {
 public:
  explicit Pull(std::generator<Item&> items) : items_(std::move(items)) {}

  // Returns the next item, which is valid until the next call, or null at the end.
  [[nodiscard]] Item* Next() {
    if (!place_) {
      place_.emplace(items_.begin());
    } else if (*place_ != items_.end()) {
      ++*place_;
    }
    return *place_ == items_.end() ? nullptr : &**place_;
  }

 private:
  std::generator<Item&> items_;
  std::optional<std::ranges::iterator_t<std::generator<Item&>>> place_;
};

}  // namespace metasrv
