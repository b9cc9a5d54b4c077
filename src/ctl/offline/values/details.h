#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Formats values for `history`, `diff` and `undo`, including the parts of which `get --decode` shows only the size.
namespace metasrv::ctl {

// Like ReadableValueText, but also shows columns, function bodies and parameters. Secrets are masked.
[[nodiscard]] std::string DetailedValueText(std::string_view key, std::string_view value);
// Returns nullopt if the value can be decoded, or if the key has no known type.
[[nodiscard]] std::optional<std::string> WhyUndecodable(std::string_view key, std::string_view value);

// The change of one protobuf field, map entry or table column. nullopt means that it is absent on that side.
struct FieldChange {
  std::string name;
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// Returns the fields in which two values of `key` differ, also those that this program does not know. Returns nullopt
// if the values differ, and one of them cannot be decoded. A key of no known type has no fields.
[[nodiscard]] std::optional<std::vector<FieldChange>> ChangedFields(std::string_view key, std::string_view before,
                                                                    std::string_view after);

}  // namespace metasrv::ctl
