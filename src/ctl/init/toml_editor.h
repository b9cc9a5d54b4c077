#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace metasrv::ctl {

// Changes single keys of a TOML document, and keeps the operator's comments and layout. toml++ drops both, so an edit
// changes the text, and then parses it to check the result. A layout that defeats the edit, such as an inline table,
// is rewritten by toml++ with the same meaning.
//
// A path is a dotted key. A value is TOML text; see TomlString and TomlList.
class TomlEditor {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  // Requires: `text` is valid TOML, and each table on a path that is edited is a table or absent.
  explicit TomlEditor(std::string text) : text_(std::move(text)) {}

  void Set(const std::string& path, const std::string& value);
  void Erase(const std::string& path);
  // These two edit an array of tables.
  void AppendTable(const std::string& path, const Fields& fields);
  void EraseTable(const std::string& path, std::size_t index);

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_;
};

[[nodiscard]] std::string TomlString(const std::string& text);
[[nodiscard]] std::string TomlList(const std::vector<std::string>& texts);

}  // namespace metasrv::ctl
