#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Formats values for `history`, `diff` and `undo`, including the parts of which `get --decode` shows only the size.
namespace metasrv::ctl {

// Like ReadableValueText, but also shows columns, function bodies and parameters. Secrets are masked.
[[nodiscard]] std::string DetailedValueText(std::string_view key, std::string_view value);

// The change of one protobuf field, map entry or table column. nullopt means that it is absent on that side.
struct FieldChange {
  std::string name;
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// Returns the fields in which two values of `key` differ, or nothing if either value cannot be decoded.
[[nodiscard]] std::vector<FieldChange> ChangedFields(std::string_view key, std::string_view before,
                                                     std::string_view after);

}  // namespace metasrv::ctl
