#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace metasrv {

// Returns `text_of(item)` for each of `items`, with `separator` between them.
template <class TextOf = std::identity>
[[nodiscard]] std::string JoinTexts(const auto& items, std::string_view separator, TextOf text_of = {}) {
  std::string text;
  std::string_view before;
  for (const auto& item : items) {
    text.append(before).append(text_of(item));
    before = separator;
  }
  return text;
}

// Returns the decimal values of `ids`, with `separator` between them.
[[nodiscard]] std::string JoinIds(const auto& ids, std::string_view separator) {
  return JoinTexts(ids, separator, [](const auto& id) { return std::to_string(id.value()); });
}

}  // namespace metasrv
