#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <functional>
#include <ranges>
#include <string>
#include <string_view>

namespace metasrv {

// Returns `text_of(item)` for each of `items`, with `separator` between them.
template <class TextOf = std::identity>
[[nodiscard]] std::string JoinTexts(const auto& items, std::string_view separator, TextOf text_of = {}) {
  return fmt::to_string(fmt::join(items | std::views::transform(text_of), separator));
}

// Returns the decimal values of `ids`, with `separator` between them.
[[nodiscard]] std::string JoinIds(const auto& ids, std::string_view separator) {
  return JoinTexts(ids, separator, [](const auto& id) { return id.value(); });
}

}  // namespace metasrv
