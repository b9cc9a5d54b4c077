#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Values as `history`, `diff` and `undo` show them: with the parts of which `get --decode` gives only the size.
namespace metasrv::ctl {

// As ReadableValueText, with columns, function bodies and parameters. Secrets are masked.
[[nodiscard]] std::string DetailedValueText(std::string_view key, std::string_view value);

// A member of a message, an entry of one of its maps, or a column. None: absent.
struct FieldChange {
  std::string name;
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// Empty unless both values decode.
[[nodiscard]] std::vector<FieldChange> ChangedFields(std::string_view key, std::string_view before,
                                                     std::string_view after);

}  // namespace metasrv::ctl
