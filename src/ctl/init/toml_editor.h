#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace metasrv::ctl {

// Changes single keys of a TOML document, and keeps the operator's comments and layout. toml++ would drop both, so each
// edit changes the text and then parses it to check the result. If the text edit fails that check, as it does in an
// inline table, toml++ rewrites the whole document with the intended meaning.
//
// A path is a dotted key. A value is TOML text; see TomlString and TomlList.
class TomlEditor {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  // Requires: `text` is valid TOML, and each table on a path that is edited is a table or absent.
  explicit TomlEditor(std::string text) : text_(std::move(text)) {}

  void Set(const std::string& path, const std::string& value);
  void Erase(const std::string& path);
  // AppendTable and EraseTable edit an array of tables.
  void AppendTable(const std::string& path, const Fields& fields);
  void EraseTable(const std::string& path, std::size_t index);

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// Returns the dotted keys whose values differ between two valid documents. An array counts as one value.
[[nodiscard]] std::set<std::string> DifferingKeys(const std::string& one, const std::string& other);

[[nodiscard]] std::string TomlString(const std::string& text);
[[nodiscard]] std::string TomlList(const std::vector<std::string>& texts);

}  // namespace metasrv::ctl
